using RpcNet.Compatibility.App.Probes;
using RpcNet.Compatibility.App.Support;

// Runs one probe in the current folder. Each line of the output is a fact that a user could rely on: "kind: text".
// Further arguments are settings for all of its hosts.
Node.CommonSettings = [.. args.Skip(1)];
await (args.Take(1).ToArray() switch
{
    ["declarations"] => Task.Run(DeclarationsProbe.Run),
    ["help"] => HelpProbe.RunAsync(),
    ["tool"] => ToolProbe.RunAsync(),
    ["cluster"] => ClusterProbe.RunAsync(),
    ["slow-start-caller"] => SlowStartProbe.CallAsync(),
    ["slow-start-worker"] => SlowStartProbe.ServeAsync(),
    ["optional-caller"] => OptionalParametersProbe.CallAsync(),
    ["optional-server"] => OptionalParametersProbe.ServeAsync(),
    ["forwarding-caller"] => OptionalParametersProbe.ForwardAsync(),
    ["write-development"] => DevelopmentProbe.WriteAsync(),
    ["open-development"] => DevelopmentProbe.OpenAsync(),
    ["open-files"] => FilesProbe.OpenAsync(),
    ["http"] => HttpProbe.RunAsync(),
    ["member"] => MemberProbe.RunAsync(),
    ["agent-caller"] => AgentProbe.CallAsync(),
    ["agent"] => AgentProbe.ServeAsync(),
    ["jobs-caller"] => JobsProbe.CallAsync(),
    ["jobs-server"] => JobsProbe.ServeAsync(),
    _ => throw new ArgumentException("Name one of the probes in Program.cs."),
});
