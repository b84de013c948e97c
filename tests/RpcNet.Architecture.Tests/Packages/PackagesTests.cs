using System.Diagnostics;
using System.IO.Compression;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Text;
using System.Xml.Linq;

namespace RpcNet.Architecture.Tests.Packages;

/// <summary>What is in the packages: those of the working tree, or those in the folder that RPCNET_PACKAGES names.</summary>
[Tier(Tier.CI)]
public sealed class PackagesTests(PackagesTests.PackagesFixture packages) : IClassFixture<PackagesTests.PackagesFixture>
{
    private static readonly Guid SourceLinkKind = new("CC110556-A091-4D38-9FEC-25AB9A351A6A");

    public static TheoryData<string> Libraries => [.. Rules.Arrows.Keys];

    [Theory]
    [MemberData(nameof(Libraries))]
    public void Library_ItsPackage_HasAllThatItsUsersNeed(string name)
    {
        using var package = packages.Open(name, "nupkg");
        var metadata = XDocument.Load(package.GetEntry($"{name}.nuspec")!.Open()).Root!.Elements().Single();
        string? Value(string element) => metadata.Elements().SingleOrDefault(e => e.Name.LocalName == element)?.Value;
        Assert.Equal("README.md", Value("readme"));
        Assert.Equal("icon.png", Value("icon"));
        Assert.Equal("MIT", Value("license"));
        Assert.NotEmpty(Value("description")!);
        Assert.All(
            metadata.Descendants().Where(static e => e.Attribute("id")?.Value.StartsWith("RpcNet.", StringComparison.Ordinal) == true),
            dependency => Assert.Equal($"[{Value("version")}]", dependency.Attribute("version")!.Value));
        var repository = metadata.Elements().Single(static e => e.Name.LocalName == "repository");
        Assert.StartsWith("https://", repository.Attribute("url")!.Value);
        Assert.Equal(40, repository.Attribute("commit")!.Value.Length);
        Assert.All(
            ["README.md", "icon.png", $"lib/net11.0/{name}.dll", $"lib/net11.0/{name}.xml"],
            path => Assert.True(package.GetEntry(path) is { Length: > 0 }, $"{name} has no {path}"));
        Assert.DoesNotContain(package.Entries, static e => e.FullName.EndsWith(".pdb", StringComparison.Ordinal));

        // One asset without a framework would let an older project restore the package.
        Assert.All(
            package.Entries.Where(static e => e.FullName.StartsWith("build", StringComparison.Ordinal) || e.FullName.StartsWith("contentFiles", StringComparison.Ordinal)),
            static e => Assert.Contains("/net11.0/", e.FullName));
    }

    [Theory]
    [Tier(Tier.Nightly)]
    [MemberData(nameof(Libraries))]
    public void Library_ItsSymbols_LeadToTheSourcesAndAreTheSameOnEveryMachine(string name)
    {
        using var package = packages.Open(name, "nupkg");
        using var library = new PEReader(new MemoryStream(Bytes(package, $"lib/net11.0/{name}.dll")));
        Assert.Contains(library.ReadDebugDirectory(), static e => e.Type == DebugDirectoryEntryType.Reproducible);

        using var symbols = packages.Open(name, "snupkg");
        using var provider = MetadataReaderProvider.FromPortablePdbStream(new MemoryStream(Bytes(symbols, $"lib/net11.0/{name}.pdb")));
        var reader = provider.GetMetadataReader();
        var link = reader.CustomDebugInformation.Select(reader.GetCustomDebugInformation).Single(i => reader.GetGuid(i.Kind) == SourceLinkKind);
        Assert.Contains("\"/_/*\":\"https://", Encoding.UTF8.GetString(reader.GetBlobBytes(link.Value)));
        Assert.All(
            reader.Documents.Select(d => reader.GetString(reader.GetDocument(d).Name)),
            static path => Assert.StartsWith("/_/", path));
    }

    [Theory]
    [InlineData("RpcNet.Abstractions")]
    [InlineData("RpcNet.Core")]
    [InlineData("RpcNet.Transports.Ngtcp2")]
    [InlineData("RpcNet.Cluster")]
    [InlineData("RpcNet.Hosting")]
    public void LibraryOfEveryHost_ItsPackage_HasNativeCodeForLinuxOnly(string name)
    {
        using var package = packages.Open(name, "nupkg");
        using var portable = new PEReader(new MemoryStream(Bytes(package, $"lib/net11.0/{name}.dll")));
        using var precompiled = new PEReader(new MemoryStream(Bytes(package, $"runtimes/linux-x64/lib/net11.0/{name}.dll")));
        Assert.Equal(0, portable.PEHeaders.CorHeader!.ManagedNativeHeaderDirectory.Size);
        Assert.NotEqual(0, precompiled.PEHeaders.CorHeader!.ManagedNativeHeaderDirectory.Size);
        Assert.Equal(ModuleId(portable.GetMetadataReader()), ModuleId(precompiled.GetMetadataReader()));

        static Guid ModuleId(MetadataReader reader) => reader.GetGuid(reader.GetModuleDefinition().Mvid);
    }

    [Fact]
    public void Native_HasLibngtcp2AndItsLicenseButNoTlsLibrary()
    {
        using var package = packages.Open("RpcNet.Transports.Ngtcp2.Native", "nupkg");
        Assert.Equal(
            [
                "runtimes/linux-arm64/native/libngtcp2.so.16", "runtimes/linux-arm64/native/libngtcp2_crypto_gnutls.so.8",
                "runtimes/linux-x64/native/libngtcp2.so.16", "runtimes/linux-x64/native/libngtcp2_crypto_gnutls.so.8",
            ],
            package.Entries.Select(static e => e.FullName).Where(static n => n.Contains(".so", StringComparison.Ordinal)).Order(StringComparer.Ordinal));
        Assert.Contains("ngtcp2 contributors", Encoding.UTF8.GetString(Bytes(package, "ngtcp2-LICENSE.txt")));
    }

    [Fact]
    public void Abstractions_BringTheGeneratorAndItsCodeFixes()
    {
        using var package = packages.Open("RpcNet.Abstractions", "nupkg");
        Assert.NotNull(package.GetEntry("analyzers/dotnet/cs/RpcNet.Generators.dll"));
        Assert.NotNull(package.GetEntry("analyzers/dotnet/cs/RpcNet.Generators.CodeFixes.dll"));
    }

    [Fact]
    public void Hosting_BringsTheSchemaOfItsSettingsToEditors()
    {
        using var package = packages.Open("RpcNet.Hosting", "nupkg");
        Assert.NotNull(package.GetEntry("appsettings.schema.json"));
        Assert.Contains(
            "<JsonSchemaSegment Include=\"$(MSBuildThisFileDirectory)../../appsettings.schema.json\"",
            Encoding.UTF8.GetString(Bytes(package, "buildTransitive/net11.0/RpcNet.Hosting.targets")));
    }

    [Fact]
    public void Ngtcp2_BringsItsChoiceOfTheBaseImage()
    {
        using var package = packages.Open("RpcNet.Transports.Ngtcp2", "nupkg");
        Assert.NotNull(package.GetEntry("buildTransitive/net11.0/RpcNet.Transports.Ngtcp2.targets"));
    }

    [Fact]
    public void Cli_IsATool()
    {
        using var package = packages.Open("RpcNet.Cli", "nupkg");
        Assert.Contains("<Command Name=\"rpcnet\"", Encoding.UTF8.GetString(Bytes(package, "tools/net11.0/any/DotnetToolSettings.xml")));
        Assert.NotNull(package.GetEntry("tools/net11.0/any/rpcnet.dll"));
        Assert.NotNull(package.GetEntry("tools/net11.0/any/runtimes/linux-x64/native/libngtcp2.so.16"));
    }

    private static byte[] Bytes(ZipArchive package, string path)
    {
        using var content = (package.GetEntry(path) ?? throw new InvalidDataException($"There is no {path}.")).Open();
        using var copy = new MemoryStream();
        content.CopyTo(copy);
        return copy.ToArray();
    }

    /// <summary>The folder of the packages.</summary>
    public sealed class PackagesFixture
    {
        private static readonly Lazy<string> Packed = new(Pack);

        public string Folder => Packed.Value;

        public ZipArchive Open(string name, string extension) =>
            ZipFile.OpenRead(Assert.Single(Directory.GetFiles(Folder, $"{name}.?.*.{extension}"), f => char.IsAsciiDigit(Path.GetFileName(f)[name.Length + 1])));

        private static string Pack()
        {
            if (Environment.GetEnvironmentVariable("RPCNET_PACKAGES") is { } made)
            {
                return made;
            }

            var folder = Path.Combine(AppContext.BaseDirectory, "packages");
            (TestRun.IsNightly ? PackAsForAReleaseAsync(folder) : PackTheBuildAsync(folder)).GetAwaiter().GetResult();
            return folder;
        }

        private static Task PackAsForAReleaseAsync(string folder)
        {
            Needs.Scripts();
            return Shell.RunAsync("bash", [Path.Combine(Repository.Root, "eng", "pack.sh"), folder]);
        }

        private static Task PackTheBuildAsync(string folder)
        {
            Directory.CreateDirectory(folder).Delete(recursive: true);
            return WorkTreePackages.PackAsync(Repository.Solution, folder, "-p:RepositoryUrl=https://example.test/rpcnet.git");
        }
    }
}
