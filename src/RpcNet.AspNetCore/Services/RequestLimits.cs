using Microsoft.AspNetCore.Http;
using RpcNet.AspNetCore.Json;
using RpcNet.Hosting.Configuration;

namespace RpcNet.AspNetCore.Services;

/// <summary>The memory that requests and their results may use: each one, and all together.</summary>
internal sealed class RequestLimits(RpcNetSettings settings, OutsideMemory memory)
{
    public int MaxBytes => settings.Options.Server.MaxMessageBytes;

    public OutsideMemory Memory => memory;

    public ExpansionLimit Expansion => new(MaxBytes, Setting);

    /// <summary>A result may be as large in MessagePack as an expanded request. Only this server has to hold it.</summary>
    public int MaxResultBytes => (int)Expansion.MaxPayloadBytes;

    private string Setting => field ??= $"{settings.Section}:Server:MaxMessageBytes";

    /// <param name="length">The length of a result or an item in MessagePack, as for a client of RpcNet.</param>
    /// <exception cref="RpcFaultException">Internal: it's too large. Trying again wouldn't help.</exception>
    public void CheckResult(int length)
    {
        if (length > MaxResultBytes)
        {
            var message = $"The result is too large, and this server sends at most {MaxResultBytes} bytes. The limit depends on {Setting}.";
            throw new RpcFaultException(RpcStatusCode.Internal, message) { Origin = FaultOrigin.Local, PublicMessage = message };
        }
    }

    /// <exception cref="BadHttpRequestException">413: the body is too large.</exception>
    public void CheckLength(long length)
    {
        if (length > MaxBytes)
        {
            throw new BadHttpRequestException(
                $"The request is larger than the limit of {MaxBytes} bytes ({Setting}).", StatusCodes.Status413PayloadTooLarge);
        }
    }
}
