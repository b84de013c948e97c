using System.Globalization;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Text;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.RateLimiting;

namespace AspNetCore.Tests.GrpcAndHttp.Http.SideBySide;

/// <summary>A method for each kind of call that HTTP carries. The mode says what it does.</summary>
[RpcService("doors.v1.Twin")]
public interface ITwin
{
    Task<string> AskAsync(string mode, CancellationToken cancellationToken = default);

    IAsyncEnumerable<string> WatchAsync(string mode, CancellationToken cancellationToken = default);

    Task<Stream> OpenAsync(string mode, CancellationToken cancellationToken = default);

    Task<string> SaveAsync(string mode, Stream body, CancellationToken cancellationToken = default);

    [Authorize]
    Task<string> GuardedAsync(string mode, CancellationToken cancellationToken = default);

    [Authorize(AuthenticationSchemes = "Cookies")]
    Task<string> SignedInAsync(string mode, CancellationToken cancellationToken = default);

    [Authorize(AuthenticationSchemes = "Cookies,Basic", Roles = "admin")]
    Task<string> EitherAsync(string mode, CancellationToken cancellationToken = default);

    [RequestSizeLimit(100)]
    Task<string> SmallAsync(string mode, CancellationToken cancellationToken = default);

    Task<string> RareAsync(string mode, CancellationToken cancellationToken = default);
}

public sealed class Tenant
{
    public string Name { get; set; } = "none";
}

public sealed class Twin(Tenant tenant, IHttpContextAccessor web) : ITwin
{
    public async Task<string> AskAsync(string mode, CancellationToken cancellationToken)
    {
        await Task.Delay(mode == "hang" ? Timeout.Infinite : 0, cancellationToken);
        return mode switch
        {
            "throw" => throw new InvalidOperationException("secret"),
            "tenant" => tenant.Name,
            "culture" => CultureInfo.CurrentUICulture.Name == "de" ? "de" : "other",
            "user" => (new RpcContextAccessor().Context?.User ?? web.HttpContext!.User).Identity?.Name ?? "anonymous",
            "web user" => string.Join("+", web.HttpContext!.User.Identities.Select(static i => i.Name)),
            "fresh" or "fail later" => Guid.NewGuid().ToString(),
            _ => "hello",
        };
    }

    public async IAsyncEnumerable<string> WatchAsync(string mode, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        yield return await AskAsync(mode, cancellationToken);
        await GoOnAsync(mode, cancellationToken);
    }

    public async Task<Stream> OpenAsync(string mode, CancellationToken cancellationToken)
    {
        var pipe = new Pipe();
        await pipe.Writer.WriteAsync(Encoding.UTF8.GetBytes(await AskAsync(mode, cancellationToken)), cancellationToken);
        _ = GoOnAsync(mode, cancellationToken)
            .ContinueWith(t => pipe.Writer.Complete(t.IsCompletedSuccessfully ? null : new IOException()), TaskScheduler.Default);
        return pipe.Reader.AsStream();
    }

    public async Task<string> SaveAsync(string mode, Stream body, CancellationToken cancellationToken)
    {
        await body.CopyToAsync(Stream.Null, cancellationToken);
        return await AskAsync(mode, cancellationToken);
    }

    public Task<string> GuardedAsync(string mode, CancellationToken cancellationToken) => AskAsync(mode, cancellationToken);

    public Task<string> SignedInAsync(string mode, CancellationToken cancellationToken) => AskAsync(mode, cancellationToken);

    public Task<string> EitherAsync(string mode, CancellationToken cancellationToken) => AskAsync(mode, cancellationToken);

    public Task<string> SmallAsync(string mode, CancellationToken cancellationToken) => AskAsync(mode, cancellationToken);

    [EnableRateLimiting("once")]
    public Task<string> RareAsync(string mode, CancellationToken cancellationToken) => AskAsync(mode, cancellationToken);

    /// <summary>What a stream does after its first part.</summary>
    private static async Task GoOnAsync(string mode, CancellationToken cancellationToken)
    {
        if (mode == "fail later")
        {
            throw new InvalidOperationException();
        }

        if (mode is "stall" or "stop quietly")
        {
            var options = mode == "stall" ? ConfigureAwaitOptions.None : ConfigureAwaitOptions.SuppressThrowing;
            await Task.Delay(Timeout.Infinite, cancellationToken).ConfigureAwait(options);
        }
    }
}
