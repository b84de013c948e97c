using RpcNet.Transports;

namespace RpcNet.Cli.Commands;

/// <summary>What a user of this tool can do about a failed call.</summary>
internal static class Advice
{
    /// <summary>Returns a sentence to append, or nothing.</summary>
    public static string For(RpcFaultException fault) => fault.Status switch
    {
        // The doctor examines only RpcNet's own ports.
        RpcStatusCode.Unavailable when fault.Message.Split(' ').Any(WebSocketEndPoint.Matches) => "",
        RpcStatusCode.Unavailable => " ('rpcnet doctor HOST:PORT' looks for the reason.)",
        RpcStatusCode.Unauthenticated => " (--certs DIR presents a certificate, --token TOKEN a token.)",
        RpcStatusCode.DeadlineExceeded => " (--timeout SECONDS allows more time.)",
        _ => "",
    };
}
