namespace RpcNet.Hosting.Admin;

/// <summary>Shows the user a secret address of the dashboard, which works for one browser.</summary>
/// <remarks>The rpcnet tool registers one. Its dashboard then needs neither the environment Development nor a log.</remarks>
internal delegate void DashboardPrinter(string address);
