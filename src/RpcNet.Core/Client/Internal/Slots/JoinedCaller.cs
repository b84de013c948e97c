using RpcNet.Balancing;
using RpcNet.Queues;

namespace RpcNet.Client.Internal;

/// <summary>The user that a server has authenticated when a call joined its line, and that server's pass.</summary>
internal sealed class JoinedCaller(RpcEndpoint issuer, SlotTicket ticket, RpcMethod method, IServerView servers, SlotLines lines)
{
    /// <summary>Ends a loop between an issuer that refuses the call and servers that reject its credentials.</summary>
    private const int MaxReturns = 3;

    private readonly LineRoute _route = new(method, Side: default, issuer, Barred: []);
    private long _pass = ticket.Pass;
    private int _returns;

    public CallerTerms TermsFor(RpcEndpoint server, bool usesPass, bool mayRenew) =>
        new(ticket.User, server == issuer ? _pass : SlotTickets.None, usesPass, mayRenew);

    public bool HasPassFor(RpcEndpoint server) => server == issuer && _pass != SlotTickets.None;

    /// <summary>Whether the call can go back to the issuer if this server rejects its credentials.</summary>
    public bool CanReturnFrom(RpcEndpoint server)
    {
        var hasPass = _pass != SlotTickets.None && _returns < MaxReturns;
        return hasPass && server != issuer && _route.FindReachable(servers).Length > 0;
    }

    /// <summary>Returns the line of the calls that wait only for the issuer.</summary>
    public LineRoute Return()
    {
        _returns++;
        return _route;
    }

    /// <summary>Gives up the pass. The issuer has taken it back if it has run the call.</summary>
    public void Release(RpcEndpoint? ranAt)
    {
        var pass = Interlocked.Exchange(ref _pass, SlotTickets.None);
        if (pass != SlotTickets.None && ranAt != issuer && servers.IsConnected(issuer))
        {
            lines.Drop(issuer, pass);
        }
    }
}
