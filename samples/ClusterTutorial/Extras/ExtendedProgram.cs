using System.Text;
using ClusterTutorial.Play;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Serilog;

namespace ClusterTutorial.Extras;

/// <summary>Runs in place of Program.cs unless the command has <c>--plain</c>.</summary>
internal static class ExtendedProgram
{
    /// <returns>The exit code.</returns>
    public static async Task<int> RunAsync(string[] args)
    {
        // The narration has symbols that Windows' code pages lack. A Windows service has no console.
        if (Environment.UserInteractive || args.Contains(PlayOptions.Flag) || InputWatcher.IsWanted)
        {
            Console.OutputEncoding = new UTF8Encoding();
        }

        if (args.Contains(PlayOptions.Flag))
        {
            return await Player.RunAsync(args);
        }

        if (args is ["--help"] or ["-h"])
        {
            Console.WriteLine(TutorialSettings.Help);
            return 0;
        }

        var builder = Host.CreateApplicationBuilder(new HostApplicationBuilderSettings
        {
            Args = args,
            ContentRootPath = AppContext.BaseDirectory,
        });
        builder.Services.AddSystemd().AddWindowsService();
        builder.Logging.ClearProviders();
        builder.Services.AddSerilog(
            logging => LogSettings.Apply(logging.Enrich.With<PrintableText>(), builder.Configuration),
            writeToProviders: true);
        Telemetry.Add(builder);

        try
        {
            TutorialApplication.Configure(builder);
        }
        catch (TutorialSettingsException e)
        {
            Console.Error.WriteLine($"error: {e.Message}");
            return 1;
        }

        var host = builder.Build();
        if (InputWatcher.IsWanted)
        {
            InputWatcher.Start(host.Services.GetRequiredService<IHostApplicationLifetime>());
        }

        return await RpcNetHost.RunAsync(host);
    }
}
