using System.Text;
using Microsoft.Extensions.Hosting;
using Serilog;

namespace ClusterTutorial;

public static class Program
{
    public static async Task<int> Main(string[] args)
    {
        // The log has symbols that Windows' default code pages lack.
        Console.OutputEncoding = Encoding.UTF8;

        var builder = Host.CreateApplicationBuilder(
            new HostApplicationBuilderSettings { Args = args, ContentRootPath = AppContext.BaseDirectory });
        builder.Services.AddSerilog(logging => logging.ReadFrom.Configuration(builder.Configuration));
        switch (builder.Configuration["Role"])
        {
            case "director":
                Director.Configure(builder);
                break;
            case "worker":
                Worker.Configure(builder);
                break;
            case "client":
                Client.Configure(builder);
                break;
            case var role:
                Console.Error.WriteLine(
                    $"The role '{role}' is unknown. Start with --role director, --role worker or --role client.");
                return 1;
        }

        return await RpcNetHost.RunAsync(builder.Build());
    }
}
