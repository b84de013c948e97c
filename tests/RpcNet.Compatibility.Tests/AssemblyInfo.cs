using Xunit.Sdk;
using Xunit.v3;

// The tests start processes that keep the cores busy.
[assembly: Parallelization(Mode = ParallelMode.None)]
[assembly: Tier(Tier.CI)]
