using Xunit.Sdk;
using Xunit.v3;

// Most tests wait. Those that measure the process's memory or threads set DisableParallelization.
[assembly: Parallelization(Mode = ParallelMode.All, MaxThreads = 3)]
