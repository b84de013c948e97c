using System.Text;

namespace RpcNet.Generators.Tests.Messages;

/// <summary>Declares random message types. Each has a static method Make that returns a random value.</summary>
internal sealed class TypeGenerator(int seed, Promise weakest)
{
    public const string Usings = """
        #nullable disable
        #pragma warning disable
        using System; using System.Collections.Concurrent; using System.Collections.Frozen; using System.Collections.Generic;
        using System.Collections.Immutable; using System.Collections.ObjectModel; using System.Linq; using System.Numerics;
        using System.Text.Json; using System.Text.Json.Nodes; using System.Threading.Tasks; using PolyType; using RpcNet; using IntGrid = int[,];

        """;

    private readonly Random _random = new(seed);
    private readonly Sample[] _values = weakest == Promise.SameBytes ? TypeSamples.Values : [.. TypeSamples.Values, .. TypeSamples.FurtherValues];
    private readonly MemberForm[] _forms = [.. MemberForm.All.Where(f => f.Promise <= weakest)];
    private int _members;

    public List<(string Name, string Source, Promise Promise)> Types { get; } = [];

    /// <summary>The types that have, or contain, a member with <see cref="MemberForm.Transforms"/>.</summary>
    public HashSet<string> Transforming { get; } = [];

    /// <summary>Uses each value type, container and form at least once, and then mixes them.</summary>
    public TypeGenerator Generate(int mixed)
    {
        foreach (var samples in _values.Concat(TypeSamples.Containers.Select(c => Fill(c, Pick(_values)))).Chunk(4))
        {
            Add([.. samples.Select(s => (MemberForm.All[0], s))]);
        }

        foreach (var form in _forms)
        {
            Add([(form, AnyType(1))]);
        }

        foreach (var sample in weakest == Promise.None ? TypeSamples.Doubtful : [])
        {
            Add([(Pick(_forms) with { Promise = Promise.None }, sample)]);
        }

        for (var i = 0; i < mixed; i++)
        {
            Add([.. Enumerable.Range(0, _random.Next(1, 5)).Select(_ => (Pick(_forms), AnyType(2)))]);
        }

        return this;
    }

    private T Pick<T>(IReadOnlyList<T> all) => all[_random.Next(all.Count)];

    private Sample AnyType(int depth) => _random.Next(depth == 0 ? 3 : 6) switch
    {
        0 when Pick(Types) is { Promise: <= Promise.Arrives, Name: var name } => new(name, $"{name}.Make()"),
        < 3 => Pick(_values),
        _ => Fill(Pick(TypeSamples.Containers), AnyType(depth - 1)),
    };

    private Sample Fill(Sample container, Sample item)
    {
        var key = Pick(TypeSamples.Keys);
        return new(Replace(container.Type), Replace(container.Value));

        string Replace(string text) => text.Replace("$D", "$U.Distinct().ToDictionary(k => k, _ => $V)").Replace("$U", $"Any.Many<$K>(r, () => {key.Value})")
            .Replace("$S", "Any.Many<$T>(r, () => $V)").Replace("$V", $"(($T)({item.Value}))").Replace("$T", item.Type).Replace("$K", key.Type);
    }

    private void Add(List<(MemberForm Form, Sample Sample)> members)
    {
        var name = $"T{Types.Count}";
        var kind = Pick(["class", "class", "record", "struct", "record struct"]);
        var inherited = kind.EndsWith("struct", StringComparison.Ordinal) ? 0 : _random.Next(2) * _random.Next(members.Count + 1);
        var parts = members.Select(m => Expand(m.Form, m.Sample)).ToList();
        var access = weakest == Promise.SameBytes || (kind.EndsWith("struct", StringComparison.Ordinal) && parts.All(p => p.Parameter is null))
            ? "public" : Pick(["public", "public", "private", "internal"]);
        var source = new StringBuilder();
        if (inherited > 0)
        {
            source.AppendLine($"public abstract {kind} {name}Base<TId> where TId : struct, IComparable<TId> {{");
            Body(parts[..inherited], $"protected {name}Base({List(parts[..inherited], p => p.Parameter)})", "ChangeBase", "");
            source.AppendLine("}");
        }

        source.AppendLine($"public {kind} {name}{(inherited > 0 ? $" : {name}Base<int>" : "")} {{");
        var chain = inherited > 0 ? $" : base({List(parts[..inherited], p => p.Parameter!.Split(' ')[^1])})" : "";
        Body(parts[inherited..], $"{access} {name}({List(parts, p => p.Parameter)}){chain}", "Change", inherited > 0 ? "ChangeBase();" : "");
        source.AppendLine($"public static {name} Make() {{ var value = new {name}({List(parts, p => p.Value)}); value.Change(); return value; }} }}");
        Types.Add((name, source.ToString(), members.Max(m => m.Form.Promise)));
        if (members.Any(m => m.Form.Transforms || Transforming.Any(other => m.Sample.Value.Contains($"{other}.Make()"))))
        {
            Transforming.Add(name);
        }

        void Body(List<Part> own, string constructor, string change, string first) => source
            .AppendLine($"private static readonly Random r = new({_random.Next()});")
            .AppendJoin("\n", own.Select(p => p.Declaration))
            .AppendLine($"\n{constructor} {{ {string.Concat(own.Select(p => p.Constructor))} }}")
            .AppendLine($"internal void {change}() {{ {first} {string.Concat(own.Select(p => p.Change))} }}");

        static string List(List<Part> all, Func<Part, string?> text) => string.Join(", ", all.Where(p => p.Parameter is not null).Select(text));
    }

    private Part Expand(MemberForm form, Sample sample)
    {
        var number = _members++;
        sample = _values.FirstOrDefault(v => v.Type == form.Fixed) ?? sample;
        return new(Replace(form.Declaration), Replace(form.Change), Replace(form.Constructor ?? ""), form.Constructor is null ? null : Replace("$T $m"), Replace("$V"));

        string Replace(string text) => text.Replace("$M", $"M{number}").Replace("$m", $"m{number}").Replace("$V", $"(($T)({sample.Value}))").Replace("$T", sample.Type);
    }

    private sealed record Part(string Declaration, string Change, string Constructor, string? Parameter, string Value);
}
