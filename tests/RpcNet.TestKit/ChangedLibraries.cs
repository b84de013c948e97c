using System.Buffers.Binary;
using System.Diagnostics;
using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;
using System.Text;

namespace RpcNet.TestKit;

/// <summary>Runs tests in a copy of their program, in which libraries are changed as a later version might be.</summary>
public sealed class ChangedLibraries
{
    private const string Variable = "RPCNET_CHANGED_LIBRARIES";

    private readonly Dictionary<string, byte[]> _images = [];

    /// <summary>Whether this process is such a copy.</summary>
    public static bool AreLoaded => Environment.GetEnvironmentVariable(Variable) is not null;

    /// <summary>Renames the namespaces, types and members whose names contain this text.</summary>
    public ChangedLibraries Rename(string assembly, string name) =>
        Replace(assembly, Encoding.UTF8.GetBytes(name), offset: 0);

    /// <summary>Changes a short string literal. The runtime isn't copied, so this stands in for a rename there.</summary>
    public ChangedLibraries ChangeLiteral(string assembly, string text) =>
        Replace(assembly, [(byte)((2 * text.Length) + 1), .. Encoding.Unicode.GetBytes(text)], offset: 1);

    public ChangedLibraries RaiseMinorVersion(string assembly)
    {
        // ECMA-335, II.22.2
        const int MinorVersionOffset = 6;
        var image = Load(assembly);
        using var file = new PEReader(new MemoryStream(image));
        var metadata = file.GetMetadataReader();
        var row = file.PEHeaders.MetadataStartOffset + metadata.GetTableMetadataOffset(TableIndex.Assembly);
        var next = metadata.GetAssemblyDefinition().Version.Minor + 1;
        BinaryPrimitives.WriteUInt16LittleEndian(image.AsSpan(row + MinorVersionOffset), (ushort)next);
        return this;
    }

    /// <summary>Makes the setter of an auto-property do nothing.</summary>
    public ChangedLibraries DisableSetter(Type type, string property)
    {
        var image = Load(type.Assembly.GetName().Name!);
        using var file = new PEReader(new MemoryStream(image));
        var setter = MetadataTokens.MethodDefinitionHandle(type.GetProperty(property)!.SetMethod!.MetadataToken);
        var address = file.GetMetadataReader().GetMethodDefinition(setter).RelativeVirtualAddress;
        Assert.True(file.PEHeaders.TryGetDirectoryOffset(new DirectoryEntry(address, 1), out var header));
        image[header + 1] = (byte)ILOpCode.Ret;
        return this;
    }

    /// <summary>Runs the tests whose full names match a pattern such as "*FaultTests.*". They must pass.</summary>
    public async Task RunAsync(string tests)
    {
        // Beside the original, the copy finds the repository and its configuration.
        var original = Path.TrimEndingDirectorySeparator(AppContext.BaseDirectory);
        var copy = $"{original}-{Guid.NewGuid():N}";
        try
        {
            foreach (var file in Directory.GetFiles(original, "*", SearchOption.AllDirectories))
            {
                var target = Path.Combine(copy, Path.GetRelativePath(original, file));
                Directory.CreateDirectory(Path.GetDirectoryName(target)!);
                File.Copy(file, target);
            }

            foreach (var (assembly, image) in _images)
            {
                await File.WriteAllBytesAsync(Path.Combine(copy, $"{assembly}.dll"), image).ConfigureAwait(false);
            }

            var program = Path.Combine(copy, Path.GetFileName(Assembly.GetEntryAssembly()!.Location));
            var start = new ProcessStartInfo("dotnet", [program, "-noColor", "-method", tests]);
            start.Environment[Variable] = "1";
            start.Environment["RPCNET_TESTS"] = "all";
            start.Environment["RPCNET_PART"] = null;
            Assert.Matches("Total: [1-9]", await Shell.RunAsync(start, TimeSpan.FromMinutes(10)).ConfigureAwait(false));
        }
        finally
        {
            Directory.Delete(copy, recursive: true);
        }
    }

    private ChangedLibraries Replace(string assembly, byte[] text, int offset)
    {
        var image = Load(assembly).AsSpan();
        Assert.True(image.IndexOf(text) >= 0, $"{assembly} doesn't contain the name.");
        while (image.IndexOf(text) is >= 0 and var index)
        {
            image[index + offset]++;
        }

        return this;
    }

    private byte[] Load(string assembly)
    {
        _images.TryAdd(assembly, File.ReadAllBytes(Path.Combine(AppContext.BaseDirectory, $"{assembly}.dll")));
        return _images[assembly];
    }
}
