using System.Runtime.CompilerServices;

namespace RpcNet.Architecture.Tests.Kit.OwnPatience;

public sealed class PatienceTests
{
    private static readonly Patience s_ofFolder = new() { Limit = TimeSpan.FromSeconds(7) };

    [ModuleInitializer]
    internal static void Apply() => Eventually.PatienceByNamespace[typeof(PatienceTests).Namespace!] = s_ofFolder;

    [Fact]
    public async Task Patience_OfAFolder_AppliesOnlyToItsTests()
    {
        Assert.Same(s_ofFolder, await Task.Run(static () => Eventually.Patience));

        Task<Patience> outsideTheTest;
        using (ExecutionContext.SuppressFlow())
        {
            outsideTheTest = Task.Run(static () => Eventually.Patience);
        }

        Assert.Equal(new Patience(), await outsideTheTest);
    }
}
