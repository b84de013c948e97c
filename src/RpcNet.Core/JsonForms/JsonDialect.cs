using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using RpcNet.Messages;

namespace RpcNet.JsonForms;

/// <summary>How the JSON of the HTTP door differs from that of the tool and the dashboard. Programs depend on both.</summary>
internal sealed class JsonDialect
{
    private const int MaxShown = 40;

    /// <summary>Returns the reader's value for an error.</summary>
    /// <param name="json">The reader.</param>
    /// <param name="isOfRightKind">Whether only the content of a text or a number is wrong.</param>
    public delegate string Quoter(in Utf8JsonReader json, bool isOfRightKind);

    /// <summary>For programs, as in ASP.NET Core. They can be newer than the server, and JavaScript rounds large integers.</summary>
    public static JsonDialect Http { get; } = new()
    {
        ReaderOptions = new() { MaxDepth = MessagePath.MaxDepth },
        WriterOptions = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true },
        IgnoresUnknownMembers = true,
        ReadsLikeSystemTextJson = true,
        WritesWideIntegersAsText = true,
        MaxScalarBytes = 10_000,
        KeyOf = static value => value.ValueKind == JsonValueKind.String ? value.GetString()! : value.GetRawText(),
        KeyStep = static key => $"[{key}]",
        Quote = static (in json, _) => json.TokenType switch
        {
            JsonTokenType.StartObject => "an object",
            JsonTokenType.StartArray => "an array",
            JsonTokenType.String or JsonTokenType.PropertyName => $"\"{Shorten(json.ValueSpan)}\"",
            _ => Shorten(json.ValueSpan),
        },
        Unexpected = static (expected, found, reason) => $"Expected {expected}, but found {found}.{(reason == "" ? "" : $" {reason}.")}",
        Missing = static _ => "The value is required.",
        MissingType = static _ => "The value is required.",
        Arguments = static _ => "an object with the arguments",
        UnknownName = static (name, known) =>
            $"The method has no parameter \"{name}\". Send an object with {string.Join(", ", known.Select(static k => $"\"{k}\""))}.",
        WrongLength = static (expected, _) => FormattableString.Invariant($"Expected an array of {expected} elements."),
        Twice = "The name is given twice.",
        NotUnicode = @"The text isn't valid Unicode. Use UTF-8, and write \uD800 to \uDFFF only in pairs.",
    };

    /// <summary>For people. An unknown name in what they write is a mistake, and they want to see all that a server sends.</summary>
    public static JsonDialect Tool { get; } = new()
    {
        ReaderOptions =
            new() { MaxDepth = 2 * MessagePath.MaxDepth, AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip },
        KeyOf = static value => value.ToString(),
        KeyStep = static key => $"[\"{key}\"]",
        Quote = static (in json, isOfRightKind) =>
        {
            var copy = json;
            return isOfRightKind
                ? $"\"{Shorten(PayloadWriter.Decode(json))}\""
                : Shorten(JsonElement.ParseValue(ref copy).GetRawText().ReplaceLineEndings(" "));
        },
        Unexpected = static (expected, found, reason) => $"expected {expected}, got {found}{(reason == "" ? "" : $". {reason}")}",
        Missing = static expected => $"missing; expected {expected}",
        MissingType = static names => $"missing; it must be {names}",
        Arguments = static known => $"an object with {string.Join(", ", known)}",
        UnknownName = static (_, known) =>
            $"there's no such name; {(known.Any() ? $"there's {string.Join(", ", known)}" : "nothing is expected")}",
        WrongLength = static (expected, found) => FormattableString.Invariant($"expected {expected} elements, got {found}"),
        Twice = "given twice; remove one",
        NotUnicode = @"a text isn't valid Unicode; use UTF-8, and write \uD800 to \uDFFF only in pairs",
        NumberAdvice = "Write it like 1234.5",
    };

    public required JsonReaderOptions ReaderOptions { get; init; }

    public JsonWriterOptions WriterOptions { get; init; }

    /// <summary>Otherwise, they're refused in JSON, and shown if a payload has them.</summary>
    public bool IgnoresUnknownMembers { get; init; }

    /// <summary>Whether that library's rules come first for times and bytes, "true" isn't a boolean, and 1e3 isn't a BigInteger.</summary>
    public bool ReadsLikeSystemTextJson { get; init; }

    /// <summary>Whether integers of 64 bits or more are texts, and so are such enums and flags where they have no name.</summary>
    public bool WritesWideIntegersAsText { get; init; }

    /// <summary>The time to read a number grows faster than its length. The longest one that's written has 9,865 digits.</summary>
    public int MaxScalarBytes { get; init; } = int.MaxValue;

    /// <summary>Returns the name for a dictionary's key that has this JSON.</summary>
    public required Func<JsonElement, string> KeyOf { get; init; }

    public required Func<string, string> KeyStep { get; init; }

    public required Quoter Quote { get; init; }

    public required Func<string, string, string, string> Unexpected { get; init; }

    public required Func<string, string> Missing { get; init; }

    public required Func<string, string> MissingType { get; init; }

    public required Func<IEnumerable<string>, string> Arguments { get; init; }

    public required Func<string, IEnumerable<string>, string> UnknownName { get; init; }

    public required Func<int, int, string> WrongLength { get; init; }

    public required string Twice { get; init; }

    public required string NotUnicode { get; init; }

    public string NumberAdvice { get; init; } = "";

    public static string Shorten(ReadOnlySpan<byte> text) =>
        text.Length <= MaxShown ? Encoding.UTF8.GetString(text) : $"{Encoding.UTF8.GetString(text[..MaxShown])}…";

    public static string Shorten(string text) => text.Length <= MaxShown ? text : $"{text[..MaxShown]}…";
}
