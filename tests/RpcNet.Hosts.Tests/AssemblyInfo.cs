using Xunit.Sdk;
using Xunit.v3;

// Each test has many processes of its own.
[assembly: Parallelization(Mode = ParallelMode.None)]
[assembly: Tier(Tier.CI)]
