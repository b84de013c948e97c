using Grpc.AspNetCore.Server;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RpcNet.Diagnostics;
using RpcNet.Hosting.Configuration;

namespace RpcNet.Grpc.Server;

/// <summary>Warns if a service has a limit that only Kestrel applies.</summary>
internal static partial class IgnoredLimits
{
    public static void Report<TService>(IServiceProvider services)
        where TService : class
    {
        var settings = services.GetRequiredService<RpcNetSettings>();
        var own = services.GetRequiredService<IOptions<GrpcServiceOptions<TService>>>().Value;
        var wanted = own.MaxReceiveMessageSizeSpecified ? own : services.GetRequiredService<IOptions<GrpcServiceOptions>>().Value;
        var actual = settings.Options.Server.MaxMessageBytes;
        if (wanted is { MaxReceiveMessageSizeSpecified: true, MaxReceiveMessageSize: { } limit } && limit != actual)
        {
            var logger = SafeLogger.Create(services.GetRequiredService<ILoggerFactory>(), "RpcNet.Grpc");
            LogIgnored(logger, typeof(TService).Name, limit, actual, $"{settings.Section}:Server:MaxMessageBytes");
        }
    }

    [LoggerMessage(6110, LogLevel.Warning, "{Service} has a MaxReceiveMessageSize of {Limit} bytes, but RpcNet accepts {Actual}. Set {Setting}")]
    private static partial void LogIgnored(ILogger logger, string service, int limit, int actual, string setting);
}
