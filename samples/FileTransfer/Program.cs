using FileTransfer;

var isWorker = new ConfigurationBuilder().AddCommandLine(args).Build()["Role"] == "worker";
return await RpcNetHost.RunAsync(isWorker ? CreateWorker() : CreateFrontEnd());

IHost CreateWorker()
{
    var builder = Host.CreateApplicationBuilder(args);
    builder.Services.AddRpcNet()
        .AddCluster(cluster => cluster.Tags["role"] = "worker")
        .AddValidation()
        .AddService<IDocuments, Documents>();
    return builder.Build();
}

IHost CreateFrontEnd()
{
    var builder = WebApplication.CreateBuilder(args);
    builder.WebHost.ConfigureKestrel(kestrel => kestrel.Limits.MaxRequestBodySize = 64 << 20);
    builder.Services.AddRpcNet().AddCluster();
    builder.Services.AddRpcClient<IDocuments>("cluster:role=worker");

    var app = builder.Build();
    app.UseFileServer();
    app.MapRpcService<IDocuments>();
    return app;
}
