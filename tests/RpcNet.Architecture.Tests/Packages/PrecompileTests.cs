using System.Diagnostics;

namespace RpcNet.Architecture.Tests.Packages;

[Tier(Tier.CI)]
public sealed class PrecompileTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("rpcnet, with a comma");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Assembly_InAFolderWithAComma_IsPrecompiled()
    {
        string[] arguments =
        [
            "msbuild", "src/RpcNet.Abstractions", "-t:PackPrecompiledAssembly", "-nodeReuse:false",
            $"-p:Configuration={Repository.Configuration}",
            $"-p:IntermediateOutputPath={_folder.FullName.Replace(",", "%2C")}/",
        ];

        await Shell.RunAsync(new ProcessStartInfo("dotnet", arguments) { WorkingDirectory = Repository.Root });

        Assert.Single(_folder.GetFiles("RpcNet.Abstractions.dll", SearchOption.AllDirectories));
    }
}
