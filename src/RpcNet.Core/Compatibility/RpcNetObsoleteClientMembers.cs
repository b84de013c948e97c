using System.ComponentModel;
using System.Net;
using RpcNet.Balancing;
using RpcNet.Client;

/// <summary>Members that channels and balancers had in 0.1.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RpcNetObsoleteClientMembers
{
    extension(RpcChannelOptions options)
    {
        /// <summary>Forwards to Target.</summary>
        [Obsolete("Use Target."), EditorBrowsable(EditorBrowsableState.Never)]
        public EndPoint EndPoint { get => options.Target.EndPoint!; set => options.SetTarget(value); }

        /// <summary>Has no effect.</summary>
        [Obsolete(Obsoletions.NoEffect), EditorBrowsable(EditorBrowsableState.Never)]
        public bool EarlyData { get => default; set { } }
    }

    extension(RpcRetryOptions options)
    {
        /// <summary>Has no effect.</summary>
        [Obsolete(Obsoletions.NoEffect), EditorBrowsable(EditorBrowsableState.Never)]
        public TimeSpan InitialDelay { get => TimeSpan.FromMilliseconds(50); set { } }

        /// <summary>Has no effect.</summary>
        [Obsolete(Obsoletions.NoEffect), EditorBrowsable(EditorBrowsableState.Never)]
        public TimeSpan MaxDelay { get => TimeSpan.FromSeconds(1); set { } }
    }

    extension(EndpointSet candidates)
    {
        /// <summary>Returns the calls in flight at a candidate.</summary>
        [Obsolete("Use this[index].InFlight."), EditorBrowsable(EditorBrowsableState.Never)]
        public int GetLoad(int index) => candidates[index].Load;
    }
}
