using System.Text.RegularExpressions;

namespace RpcNet.AI.Tests.Servers;

/// <summary>What a server does if the last message is the assistant's.</summary>
public enum Prefill
{
    /// <summary>Goes on after the last letter, since its template drops white space at the end.</summary>
    Continues,
    StartsOver,
    Refuses,

    /// <summary>Takes the message for a whole answer, and has nothing to add.</summary>
    Ends,

    /// <summary>Sends the message, and then goes on.</summary>
    Echoes,
}

/// <summary>A request in any API.</summary>
internal sealed record Question(string Prompt, string? Begun, bool IsGreedy, int MaxTokens, bool WantsJson, bool WantsReasoning, string? Tool);

/// <summary>An answer in any API. <paramref name="Cities"/> has the argument of each call of the tool.</summary>
internal sealed record Generation(string[] Reasoning, string[] Text, string? Tool, string[] Cities, bool IsCut, int InputTokens)
{
    public int OutputTokens => Reasoning.Length + Text.Length;
}

/// <summary>A model with one answer. Only its second token, a number, is sampled.</summary>
internal sealed partial class TinyModel
{
    public const string TextPattern = @"Take \d+: one two\n\nthree ü four\nfive six\.";

    public const string JsonPattern = """\{"t":"\d+ one two"}""";

    private int _samples;

    public Prefill Prefill { get; set; }

    /// <summary>Whether the number differs each time, unless the temperature is 0.</summary>
    public bool Samples { get; set; }

    public static string[] Tokenize(string text) => [.. Token().Matches(text).Select(static m => m.Value)];

    /// <summary>Returns null if the server refuses the request.</summary>
    public Generation? Generate(Question question)
    {
        var begun = question.Begun?.TrimEnd() ?? "";
        var number = Samples && !question.IsGreedy ? $"{Interlocked.Increment(ref _samples)}" : "0";
        var goesOn = begun.Length > 0 && Prefill is Prefill.Continues or Prefill.Echoes && !question.WantsJson;
        number = goesOn && Tokenize(begun) is [_, var chosen, ..] ? chosen.Trim() : number;
        var text = question.WantsJson ? $$"""{"t":"{{number}} one two"}""" : $"Take {number}: one two\n\nthree ü four\nfive six.";
        var tokens = Tokenize(goesOn ? text[Math.Min(begun.Length, text.Length)..] : begun.Length > 0 && Prefill == Prefill.Ends ? "" : text);
        string[] reasoning = question.WantsReasoning ? ["Hm", $" {number}", " so."] : [];
        var room = Math.Max(0, question.MaxTokens - reasoning.Length);
        var isCut = tokens.Length > room;
        return begun.Length > 0 && Prefill == Prefill.Refuses ? null : new Generation(
            reasoning,
            [.. goesOn && Prefill == Prefill.Echoes ? [begun] : Array.Empty<string>(), .. tokens.Take(room)],
            question.Tool,
            question.Tool is null || isCut ? [] : [$"Rome {question.Prompt}", "Oslo"],
            isCut,
            10 + Tokenize(begun).Length);
    }

    [GeneratedRegex(@" ?\w+|\W")]
    private static partial Regex Token();
}
