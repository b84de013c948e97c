using System.Globalization;
using System.Net;
using System.Net.Security;
using RpcNet.Testing;
using RpcNet.Transports.Peer;
using RpcNet.Transports;

if (args[0] == "violate")
{
    Violations.Commit(args[1]);
    return;
}

if (args[0] == "change-path")
{
    await PathChange.RunAsync(engine: args[1], command: args[2], kind: args[3], isCold: args[4] == "cold");
    return;
}

if (args[0] == "disturb-calls")
{
    await RunningCalls.RunAsync(engine: args[1], target: IPAddress.Parse(args[2]), command: args[3]);
    return;
}

if (args[0] == "call-on-request")
{
    await RunningCalls.CallOnRequestAsync(
        engine: args[1], port: int.Parse(args[2], CultureInfo.InvariantCulture), pauseSeconds: int.Parse(args[3], CultureInfo.InvariantCulture));
    return;
}

if (args[0] == "library")
{
    await LibraryReport.PrintAsync(connect: args is [_, "connect"]);
    return;
}

// A process for a test to kill: listens with the engine that the first argument names, says its port, and holds on to every
// connection until its input ends.
var transport = Engines.Create(args[0]);
await using var listener = await transport.ListenAsync(new TransportListenerOptions
{
    EndPoint = new IPEndPoint(IPAddress.Loopback, 0),
    ApplicationProtocols = [new SslApplicationProtocol(args[1])],
    IdleTimeout = TimeSpan.FromSeconds(30),
    Tls = new TlsServerOptions { SelectIdentity = _ => TestCertificates.Shared.Server, ClientCertificates = ClientCertificateMode.None },
});
Console.WriteLine(listener.LocalEndPoint.Port.ToString(CultureInfo.InvariantCulture));
var held = new List<ITransportConnection>();
_ = Task.Run(async () =>
{
    while (true)
    {
        held.Add(await listener.AcceptAsync());
    }
});
await Console.In.ReadToEndAsync();
