using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RpcNet.Client;
using RpcNet.Diagnostics;
using RpcNet.Framing;
using RpcNet.Hosting.Clients;
using RpcNet.Hosting.Configuration;
using RpcNet.Memory;
using RpcNet.Serialization;
using RpcNet.Server;

namespace RpcNet.AspNetCore.Services;

/// <summary>Runs the calls of a mapped contract: at this process's service, or through its client.</summary>
/// <param name="contract">The contract's interface.</param>
/// <param name="client">The client's name; null for the local service.</param>
/// <param name="services">The application's services. They're first used after it has started, so that the start reports wrong settings.</param>
internal sealed class ServiceBackend(Type contract, string? client, IServiceProvider services)
{
    public const string LogCategory = "RpcNet.AspNetCore.Services";

    public RequestLimits Limits =>
        field ??= new(services.GetRequiredService<RpcNetSettings>(), services.GetRequiredService<OutsideMemory>());

    /// <summary>The class of the local service; null if calls are forwarded.</summary>
    public Type? Implementation { get; private init; }

    /// <summary>Whether the service judges the user that this application has authenticated.</summary>
    public bool KnowsUser => client is null || services.GetRequiredService<RpcNetSettings>().Clients[client].ForwardsUser;

    public OutsideDoors Doors => field ??= services.GetRequiredService<OutsideDoors>();

    private UploadCopies Copies => field ??= new(
        SafeLogger.Create(services.GetRequiredService<ILoggerFactory>(), LogCategory), services.GetClock());

    private RpcServer Server => field ??= services.GetRequiredService<RpcServer>();

    private RpcChannel Channel => field ??= services.GetRequiredService<ClientChannels>().GetChannel(client!, contract);

    /// <exception cref="InvalidOperationException">The application neither serves the contract nor has a client for it.</exception>
    public static ServiceBackend Find(IRpcContract contract, string? client, IServiceProvider services)
    {
        var registration = services.GetService<RpcNetRegistration>();
        var served = registration?.Server.Members.Values.OfType<ServedObject>()
            .FirstOrDefault(code => code.Contract == contract.ServiceType);
        if (client is null && served is not null)
        {
            return new ServiceBackend(contract.ServiceType, client: null, services) { Implementation = served.Classes[^1] };
        }

        var (type, names) = (contract.ServiceType.Name, registration?.Clients.Where(c => c.ServiceType == contract.ServiceType).Select(static c => c.Name).Distinct().ToList() ?? []);
        return new ServiceBackend(
            contract.ServiceType,
            names.Find(name => name.Equals(client ?? type, StringComparison.OrdinalIgnoreCase)) ?? (client is null && names is [var only] ? only : null)
            ?? throw new InvalidOperationException(names.Count > 0
                ? $"MapRpcService<{type}> needs the name of one of the contract's clients: {string.Join(" or ", names)}."
                : $"MapRpcService<{type}> has nothing to call. Add the service with AddRpcNet().AddService<{type}, …>(), or a client with AddRpcClient<{type}>(target)."),
            services);
    }

    /// <summary>Returns what all calls of a method hold. A local method's calls count together, through whichever door they come.</summary>
    public MethodMemory GetMemory(RpcMethod method) =>
        client is null && Server.Services.TryGet(method.FullName, out var local) ? local!.Memory : Limits.Memory.GetForwarded(method);

    /// <summary>Returns the fault of a call that has failed. Its trailers are among the headers already.</summary>
    /// <exception cref="OperationCanceledException">The request was aborted.</exception>
    public async ValueTask<RpcFaultException?> CallAsync(HttpExchange exchange, HttpMethodModel model)
    {
        try
        {
            var metadata = exchange.Request.ReadMetadata();
            exchange.Response.LimitCaching(metadata, KnowsUser);
            exchange.Request.ResumeArgument = exchange.Download?.ResumeArgument ?? exchange.EventIds?.FindResumeArgument();
            if (model.TakesBytes)
            {
                exchange.Request.BeginUpload();
            }

            if (client is not null)
            {
                await ForwardAsync(exchange, model, metadata).ConfigureAwait(false);
                return null;
            }

            Server.Services.TryGet(model.Method.FullName, out var method);
            if (await Server.LocalDoor.RunAsync(new LocalHttpCall(exchange, method!, metadata)).ConfigureAwait(false) is not { } fault)
            {
                return null;
            }

            exchange.Response.AddHeaders(fault.Trailers);
            return DeclaredErrors.Restore(model.Method, fault, MessagePackRpcSerializer.Default);
        }
        catch (Exception e) when (RpcFaultException.Of(e) is { } fault)
        {
            return fault;
        }
        catch (Exception e) when (e.IsOutOfMemory())
        {
            return Faults.OutOfMemory(atServer: true, e);
        }
        catch (RpcSerializationException e)
        {
            return new RpcFaultException(RpcStatusCode.Internal, e.Message, innerException: e);
        }
        finally
        {
            exchange.Request.ReleaseArguments();
        }
    }

    private async ValueTask ForwardAsync(HttpExchange exchange, HttpMethodModel model, RpcMetadata metadata)
    {
        await exchange.Request.ReceiveAsync(isForwarded: true, exchange.Aborted).ConfigureAwait(false);
        if (exchange.Memory.FindRefusal() is { } refusal)
        {
            throw refusal;
        }

        exchange.Response.IsForwarded = true;
        exchange.Request.Copies = model.Method.Idempotent ? Copies : null;
        Action<RpcMetadata> addHeaders = exchange.Response.AddHeaders;
        var options = new RpcCallOptions
        {
            IsForwarded = true,
            Metadata = metadata,
            Range = exchange.Download?.Range,
            OnResponseMetadata = addHeaders,
            OnTrailers = addHeaders,
            Scope = ClientChannels.FindScopeOfRequest(Channel, exchange.Http.RequestServices),
        };
        await model.ForwardAsync(Channel, exchange, options).ConfigureAwait(false);
    }
}
