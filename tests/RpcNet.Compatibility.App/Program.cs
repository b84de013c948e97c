using RpcNet.Compatibility.App.Probes;

// Runs one probe in the current folder. Each line of the output is a fact that a user could rely on: "kind: text".
await (args switch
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
    ["write-files"] => FilesProbe.WriteAsync(),
    ["open-files"] => FilesProbe.OpenAsync(),
    _ => throw new ArgumentException("Name a probe: declarations, help, tool, cluster, slow-start-caller, slow-start-worker, optional-caller, optional-server, forwarding-caller, write-files or open-files."),
});
