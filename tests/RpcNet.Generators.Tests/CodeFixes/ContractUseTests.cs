using static RpcNet.Generators.Tests.CodeFixes.ContractFixTests;
using static RpcNet.Generators.Tests.CodeFixes.FixWorkspace;

namespace RpcNet.Generators.Tests.CodeFixes;

[Tier(Tier.CI)]
public sealed class ContractUseTests
{
    [Fact]
    public async Task Callers_InAnotherProject_WaitForTheResult()
    {
        (string Before, string After)[] calls =
        [
            ("a.Run();", "await a.RunAsync();"),
            ("a.Get(a.Get(1)).ToString();", "(await a.GetAsync(await a.GetAsync(1))).ToString();"),
            ("a.P = a.P + 1;", "await a.SetPAsync(await a.GetPAsync() + 1);"),
            ("a?.Run();", "a?.RunAsync().GetAwaiter().GetResult();"),
            ("lock (a) a.Run();", "lock (a) a.RunAsync().GetAwaiter().GetResult();"),
            ("Action b = () => a.Run();", "Action b = () => a.RunAsync().GetAwaiter().GetResult();"),
            ("await a.Send(default, 1, 2);", "await a.Send([1, 2], t: default);"),
            ("Func<Task> f = a.Ping;", "Func<Task> f = a.Ping;"),
            ("_ = nameof(a.Run) + nameof(a.P);", "_ = nameof(a.RunAsync) + nameof(a.GetPAsync);"),
        ];
        var workspace = new FixWorkspace(
            [Contract("void Run(); int Get(int a); int P { get; set; } Task Send(CancellationToken t, params int[] a); Task Ping();")],
            [Caller(calls.Select(c => c.Before))]);
        Assert.Equal(Caller(calls.Select(c => c.After)), (await workspace.FixAsync())[1]);
        await workspace.AssertReportsAsync();

        static string Caller(IEnumerable<string> lines) =>
            $"{Usings}class C\n{{\n    async Task M(IA a)\n    {{\n        {string.Join("\n        ", lines)}\n    }}\n}}";
    }

    [Fact]
    public async Task Override_WithAttributes_KeepsThemAndItsBaseMethods()
    {
        const string Services = """
            class RuleAttribute(string role) : Attribute { public string Role => role; }
            class AuditAttribute : Attribute;

            class Plain : IA
            {
                [Audit]
                public virtual int Get(int a) => a;
                public virtual int Put(int a) => a;
            }

            class Derived : Plain
            {
                [Rule("reader")]
                public override int Get(int a) => 1;

                [Rule("writer")]
                public override int Put(int a) => 2;
            }
            """;
        var workspace = new FixWorkspace([Contract("int Get(int a); int Put(int a);")], [Usings + Services]);

        var derived = (await workspace.FixAsync())[1].Split("class Derived")[1];

        Assert.StartsWith(" : Plain, IA\n{", derived);
        Assert.Matches(@"\[Rule\(""reader""\)\]\s+\[Audit\]\s+async Task<int> IA.GetAsync", derived);
        Assert.Matches(@"\[Rule\(""writer""\)\]\s+async Task<int> IA.PutAsync", derived);
        await workspace.AssertReportsAsync();
    }

    [Fact]
    public async Task Implementations_OfEveryForm_BuildAndKeepAttributes()
    {
        const string Services = """
            class Plain : IA
            {
                [Obsolete]
                public virtual int Get(int a) => a;
                public int this[int i] { get => i; set { } }
                public virtual Task Run() => null;
                public Task Shared() => null;
            }

            interface IOther { Task Shared(); }

            class Derived : Plain, IOther
            {
                public override int Get(int a) => base.Get(a);
                public override Task Run() { var cancellationToken = 1; return base.Run(); }
            }

            class Explicit(IA inner) : IA
            {
                int IA.Get(int a) => inner.Get(a);
                int IA.this[int i] { get => i; set { } }
                Task IA.Run() => inner.Run();
                Task IA.Shared() => null;
            }
            """;
        var workspace = new FixWorkspace(
            [Contract("int Get(int a); int this[int i] { get; set; } Task Run(); Task Shared();")], [Usings + Services]);
        var text = (await workspace.FixAsync())[1];
        await workspace.AssertReportsAsync();
        const string Forwarder = "[Obsolete]\n    async Task<int> IA.GetAsync(int a, CancellationToken cancellationToken) => Get(a);\n";
        Assert.Contains(Forwarder, text, StringComparison.Ordinal);
    }
}
