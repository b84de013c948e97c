using Microsoft.AspNetCore.Http;
using RpcNet.AspNetCore.Json;
using RpcNet.Hosting.Configuration;

namespace RpcNet.AspNetCore.Services;

/// <summary>The memory that the JSON of requests may use: each one, and all together.</summary>
internal sealed class RequestLimits(RpcNetSettings settings, OutsideMemory memory)
{
    public int MaxBytes => settings.Options.Server.MaxMessageBytes;

    public OutsideMemory Memory => memory;

    public ExpansionLimit Expansion => new(MaxBytes, Setting);

    private string Setting => field ??= $"{settings.Section}:Server:MaxMessageBytes";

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
