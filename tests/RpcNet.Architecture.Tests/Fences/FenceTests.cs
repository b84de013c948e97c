using System.Text.RegularExpressions;

namespace RpcNet.Architecture.Tests.Fences;

/// <summary>Uses.txt lists the code that depends on another library in a way that the compiler can't check.</summary>
public sealed partial class FenceTests
{
    private const string List = "tests/RpcNet.Architecture.Tests/Fences/Uses.txt";

    [Fact]
    public void Uses_AreListedWithReasonAndFence()
    {
        var text = File.ReadAllText(Path.Combine(Repository.Root, List));
        var listed = Regex.Matches(text, @"^(\S+\.cs \d+)\n  Reason: .+\n  Fence: .+", RegexOptions.Multiline)
            .Select(static entry => entry.Groups[1].Value)
            .ToList();
        var source = Path.Combine(Repository.Root, "src");
        var found = Directory.GetFiles(source, "*.cs", SearchOption.AllDirectories)
            .Select(file => Path.GetRelativePath(source, file).Replace('\\', '/'))
            .Where(static file => !Regex.IsMatch(file, "/(bin|obj)/"))
            .Select(file => $"{file} {File.ReadLines(Path.Combine(source, file)).Count(IsUse)}")
            .ToList();

        string[] problems =
        [
            .. found.Except(listed).Where(static entry => entry is not [.., ' ', '0']).Select(static entry => $"Not listed: {entry}"),
            .. listed.Except(found).Select(static entry => $"Outdated: {entry}"),
        ];
        Assert.True(problems.Length == 0, $"Use a public API, or update {List}:\n{string.Join('\n', problems.Order())}");
    }

    [Theory]
    [InlineData("[UnsafeAccessor(UnsafeAccessorKind.Field)]")]
    [InlineData("type.GetFields(BindingFlags.NonPublic)")]
    [InlineData("type.GetRuntimeFields()")]
    [InlineData("type.GetProperty(\"Handle\")")]
    [InlineData("Type.GetType(name)")]
    [InlineData("e.GetType().Name == \"Hidden\"")]
    [InlineData("type.FullName?.StartsWith(prefix)")]
    [InlineData("code.Line(\"_field\")")]
    [InlineData("class Events : EventListener")]
    [InlineData("using Library.Internal;")]
    public void Use_OfEachKind_IsFound(string line) => Assert.True(IsUse(line));

    private static bool IsUse(string line) => !line.AsSpan().TrimStart().StartsWith("//") && Use().IsMatch(line);

    [GeneratedRegex(
        """
        # Members that aren't public
        UnsafeAccessor | IgnoresAccessChecks | \.NonPublic\b | k__BackingField | "_[a-z]\w+"
        | \.(GetRuntime|GetDeclared|Declared)(Field|Propert|Method|Member|Constructor)

        # Types and members by name. A property in lowercase is one of JSON.
        | \.GetType\(([^)]|$) | \.Get(Field|Property(?!\("[a-z$])|Method|Member|Event|NestedType|Interface)\((\$?"|$)
        | GetType\(\)\.(Full)?Name(\ is|\ [=!]=|\ switch|[?!]?\.|$)
        | ype\??\.(Assembly\.)?FullName(\ is|\ [=!]=|\ switch|[?!]?\.(StartsWith|EndsWith|Contains))

        # Events without types, and public types that promise nothing
        | EventListener | DiagnosticListener | using\ (static\ )?(?!RpcNet)[\w.]+\.Internals?\b
        """,
        RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Use();
}
