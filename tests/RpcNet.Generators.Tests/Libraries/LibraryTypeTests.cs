using System.Reflection;
using Microsoft.CodeAnalysis;
using RpcNet.Generators.Contracts;
using RpcNet.Generators.Messages;
using RpcNet.Generators.Tests.Messages;

namespace RpcNet.Generators.Tests.Libraries;

/// <summary>Sends types of real packages, and compares all fields that the receiver gets with the sender's.</summary>
public sealed class LibraryTypeTests(ITestOutputHelper output)
{
    private const int TypesPerPackage = 60;
    private const int ValuesPerType = 12;

    private readonly HashSet<string> _arrived = [];

    /// <summary>RPCNET_PACKAGE chooses packages by a part of their name.</summary>
    public static TheoryData<string> Names =>
        [.. Packages.All.Keys.Where(
            name => name.Contains(Environment.GetEnvironmentVariable("RPCNET_PACKAGE") ?? "", StringComparison.Ordinal))];

    [Theory]
    [Tier(Tier.Nightly)]
    [MemberData(nameof(Names))]
    public async Task TypeOfAPackage_Sent_ArrivesWholeOrHasADiagnostic(string package)
    {
        var names = await Packages.TypesAsync(package, TypesPerPackage);
        Assert.NotEmpty(names);
        var failures = new List<string>();
        var advice = SendAll("", await Packages.Files, names, failures);
        var withoutAdvice = _arrived.Count;
        if (advice.Count > 0)
        {
            output.WriteLine("With the lines that the diagnostics advise:");
            var lines = string.Concat(advice.Select(a => $"[assembly: RpcJson(typeof({a.Type}))]").Distinct());
            names = [.. advice.Select(a => a.Name).Distinct()];
            Assert.Empty(SendAll(lines, await Packages.Files, names, failures));
        }

        Assert.True(failures.Count == 0, string.Join("\n", failures));

        // A diagnostic for every type would leave no failure either.
        Assert.Equal(Packages.All[package][1], $"{withoutAdvice}+{_arrived.Count - withoutAdvice}");
    }

    /// <summary>
    /// Returns the types for which JSON is advised. A warning about 'object' doesn't count, because such members get strings.
    /// </summary>
    private List<(string Name, string Type)> SendAll(string lines, string[] files, List<string> names, List<string> failures)
    {
        var diagnostics = Diagnose(lines, files, names);
        var clean = names.FindAll(name => diagnostics[name].All(d => d.Id == "RPCNET036"));
        foreach (var (name, type) in clean.Zip(new CompiledMessages(lines, clean, Home.Source, files).Types))
        {
            var values =
                Enumerable.Range(0, ValuesPerType).Select(seed => new Filler(seed, lines.Length > 0).Make(type)).OfType<object>().ToList();

            // A library's JSON has no form for some values, such as an enum that's 0. The sender says so.
            var errors = values.Select(v => Send(type, v)).OfType<Exception>()
                .ToLookup(e => lines.Length > 0 && e is RpcSerializationException && e.Message.Contains("(writing "));
            output.WriteLine($"{name}: {values.Count} values, {errors[true].Count()} refused, {diagnostics[name].Count} diagnostics");
            failures.AddRange(errors[false].Take(1).Select(e => $"{name}: {e.Message}"));
            if (values.Count > errors[true].Count())
            {
                _arrived.Add(name);
            }
        }

        foreach (var name in names.Except(clean))
        {
            output.WriteLine($"{name}: no values, {diagnostics[name].Count} diagnostics {diagnostics[name].MaxBy(d => d.DefaultSeverity)}");
        }

        return [.. names.SelectMany(name => diagnostics[name].Select(d => d.Properties.GetValueOrDefault("JsonType")).OfType<string>()
            .Select(json => (name, json)))];
    }

    private static Dictionary<string, List<Diagnostic>> Diagnose(string lines, string[] files, List<string> names)
    {
        var methods = string.Concat(names.Select((name, i) => $"Task Send{i}({name} value);"));
        var source = GeneratorHarness.Parse($"{TypeGenerator.Usings}{lines} [RpcService(\"s\")] public interface IService {{ {methods} }}");
        var compilation = GeneratorHarness.Compile(source).AddReferences(files.Select(f => MetadataReference.CreateFromFile(f)));
        var model = ContractMessages.Of(compilation, CancellationToken.None);
        var all = names.ToDictionary(name => name, _ => new List<Diagnostic>());
        names.ForEach(
            name => new MessageCheck(compilation, model).Check(new(model.Find(name)!.Symbol, "Send", Location.None), all[name].Add));
        return all;
    }

    private static Exception? Send(Type type, object value) => Record.Exception(() => typeof(CompiledMessages)
        .GetMethod(nameof(CompiledMessages.AssertArrives))!.MakeGenericMethod(type)
        .Invoke(null, BindingFlags.DoNotWrapExceptions, null, [value], null));
}
