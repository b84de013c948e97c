using System.Reflection;
using Xunit.Sdk;
using Xunit.v3;

namespace RpcNet.TestKit;

/// <summary>
/// xUnit, but it finds only the tests of <see cref="TestRun.Selection"/>. The other tests aren't reported, so "skipped"
/// means that the machine lacks something. Directory.Build.props applies it to every test project.
/// </summary>
public sealed class TieredFramework : XunitTestFramework
{
    // The exit code 8 means that no test ran, as in a project whose tests all belong to other tiers. The option
    // --ignore-exit-code would also reach "dotnet run", where xUnit's own command line refuses it.
    public TieredFramework() => Environment.SetEnvironmentVariable("TESTINGPLATFORM_EXITCODE_IGNORE", "8");

    protected override ITestFrameworkDiscoverer CreateDiscoverer(Assembly assembly) =>
        new Discoverer(base.CreateDiscoverer(assembly), TestRun.Selection);

    private sealed class Discoverer(ITestFrameworkDiscoverer all, TestSelection selection) : ITestFrameworkDiscoverer
    {
        public ITestAssembly TestAssembly => all.TestAssembly;

        public ValueTask Find(
            Func<ITestCase, ValueTask<bool>> callback,
            ITestFrameworkDiscoveryOptions discoveryOptions,
            Type[]? types = null,
            CancellationToken? cancellationToken = null)
        {
            // The rows of one theory can belong to different tiers.
            discoveryOptions.SetValue(TestOptionsNames.Discovery.PreEnumerateTheories, (bool?)true);
            return all.Find(Report, discoveryOptions, types, cancellationToken);

            ValueTask<bool> Report(ITestCase test) => IsSelected((XunitTestCase)test) ? callback(test) : new(true);
        }

        private bool IsSelected(XunitTestCase test)
        {
            // It reports an error of discovery, such as an exception in the code below, which no tier may hide.
            if (test is ExecutionErrorTestCase)
            {
                return true;
            }

            var found = new FoundTest(
                test.TestClass.Class, test.TestMethod.Method, test.TestCaseDisplayName, test.TestMethodArguments);
            if (found.FindTier() is not { } tier)
            {
                return false;
            }

            var ofRow = test.Traits.GetValueOrDefault(TierDataAttribute.Trait, []).Select(Enum.Parse<Tier>);
            return selection.Includes(ofRow.Append(tier).Max()) && selection.IsInPart(found.Name);
        }
    }
}
