using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace RpcNet.Architecture.Tests.Friends;

/// <summary>A shipped assembly uses only those internals of another one that Allowed.txt lists.</summary>
public sealed class FriendTests
{
    private const int MaxGrants = 17;
    private const string ListPath = "tests/RpcNet.Architecture.Tests/Friends/Allowed.txt";
    private const string AdminNamespace = "RpcNet.Hosting.Admin";

    private static readonly string Source = Path.Combine(Repository.Root, "src");
    private static readonly Lazy<List<Grant>> Grants = new(ReadGrants);

    [Fact]
    public void Grants_AreFew() => Assert.True(
        Grants.Value.Count <= MaxGrants,
        $"There are {Grants.Value.Count} grants, but at most {MaxGrants} are allowed:\n{string.Join('\n', Grants.Value)}");

    [Fact]
    public void Grants_AreUsed() => Assert.Empty(Grants.Value.Where(static g => g.Uses.Count == 0).Select(static g => $"{g}"));

    [Fact]
    public void Friends_UseWhatIsListed()
    {
        var path = Path.Combine(Repository.Root, ListPath);
        var actual = Grants.Value
            .SelectMany(static grant => grant.Uses.Select(use => $"{grant}: {use}").Prepend($"{grant}"))
            .Order(StringComparer.Ordinal)
            .ToList();
        if (TestRun.UpdatesFiles)
        {
            File.WriteAllText(path, string.Join('\n', actual) + "\n");
        }

        var listed = File.ReadAllLines(path);
        var changes = Describe("Add", [.. actual.Except(listed)]) + Describe("Remove", [.. listed.Except(actual)]);
        Assert.True(changes.Length == 0, $"If the change is intended, edit {ListPath}, or set RPCNET_UPDATE_FILES=1.{changes}");

        static string Describe(string verb, string[] lines) =>
            lines.Length == 0 ? "" : $"\n\n{verb} these lines:\n{string.Join('\n', lines)}";
    }

    [Fact]
    public void Friends_DoNotUseWhatImplementsTheAdminService()
    {
        var implementation =
            from file in Directory.GetFiles(Path.Combine(Source, "RpcNet.Hosting", "Admin", "Service"))
            from type in Regex.Matches(File.ReadAllText(file), @"(?m)^internal (?:[a-z]+ )+(\w+)")
            select $"{AdminNamespace}.{type.Groups[1].Value}";
        Assert.Contains($"{AdminNamespace}.AdminService", implementation);
        Assert.Empty(Grants.Value.SelectMany(static g => g.Uses).Select(static use => use.Split('`')[0]).Intersect(implementation));
    }

    /// <summary>The exception connects to the members that the admin service has named, with the user's certificates.</summary>
    [Fact]
    public void Tool_UsesOnlyAdminOfHosting()
    {
        var uses = Grants.Value.Single(static g => g is { Friend: "rpcnet", Owner: "RpcNet.Hosting" }).Uses;
        Assert.Equal(
            [
                "RpcNet.Hosting.Agents.AgentTargets", "RpcNet.Hosting.Certificates.AgentName", "RpcNet.Hosting.Certificates.IssuedRecords",
                "RpcNet.Hosting.Clients.ClientChannels", "RpcNet.Hosting.ClusterAuthority.get_Records", "RpcNet.Hosting.IRpcTransportFactory",
            ],
            uses.Where(static use => !use.StartsWith(AdminNamespace, StringComparison.Ordinal)).Order(StringComparer.Ordinal));
    }

    /// <summary>The dashboard shares its assembly with the HTTP door, so only the sources tell the two apart.</summary>
    [Fact]
    public void Dashboard_UsesOnlyAdminOfHosting()
    {
        var project = Path.Combine(Source, "RpcNet.AspNetCore");
        string[] folders = ["Calls", "Feed", "Page"];
        var namespaces = folders.SelectMany(folder => Directory.GetFiles(Path.Combine(project, folder), "*.cs"))
            .Concat(Directory.GetFiles(project, "*Dashboard*.cs"))
            .SelectMany(static file => Regex.Matches(File.ReadAllText(file), @"RpcNet\.Hosting\.\w+"));
        Assert.Equal([AdminNamespace], namespaces.Select(static match => match.Value).Distinct());
    }

    private static List<Grant> ReadGrants()
    {
        var shipped = Directory.GetDirectories(Source)
            .Where(static folder => !folder.EndsWith(".Native", StringComparison.Ordinal))
            .SelectMany(static folder => Directory.GetFiles(folder, "*.csproj"))
            .Select(static project => new CompiledAssembly(FindOutput(project)))
            .ToList();
        var grants =
            from owner in shipped
            from friend in shipped
            where owner.Friends.Contains(friend.Name, StringComparer.OrdinalIgnoreCase)
            select new Grant(friend.Name, owner.Name, [.. owner.InternalsUsedBy(friend)]);
        return [.. grants];
    }

    private static string FindOutput(string project)
    {
        var own = new DirectoryInfo(AppContext.BaseDirectory);
        var xml = XDocument.Load(project);
        var name = xml.Descendants("AssemblyName").SingleOrDefault()?.Value ?? Path.GetFileNameWithoutExtension(project);
        var framework = xml.Descendants("TargetFramework").SingleOrDefault()?.Value ?? own.Name;
        return Path.Combine(Path.GetDirectoryName(project)!, "bin", own.Parent!.Name, framework, name + ".dll");
    }

    private sealed record Grant(string Friend, string Owner, List<string> Uses)
    {
        public override string ToString() => $"{Friend} -> {Owner}";
    }
}
