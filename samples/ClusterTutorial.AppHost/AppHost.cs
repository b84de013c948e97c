var builder = DistributedApplication.CreateBuilder(args);

var cluster = builder.AddRpcNetCluster("tutorial");
cluster.AddMember<Projects.ClusterTutorial>("director").WithArgs("--role", "director");
cluster.AddMember<Projects.ClusterTutorial>("worker-a").WithArgs("--role", "worker");
cluster.AddMember<Projects.ClusterTutorial>("worker-b").WithArgs("--role", "worker");

// WithReference lists the members' addresses as variables. The tutorial's client needs only the director's address.
builder.AddProject<Projects.ClusterTutorial>("client")
    .WithArgs("--role", "client")
    .WithReference(cluster)
    .WithEnvironment(context =>
    {
        if (context.EnvironmentVariables.TryGetValue("services__director__rpc__0", out var address))
        {
            context.EnvironmentVariables["DIRECTOR_ADDR"] = address;
        }
    })
    .WaitFor(cluster);

builder.Build().Run();
