namespace RpcNet;

/// <summary>The scope that a client was injected in. Any thread may ask.</summary>
internal interface ICallerScope
{
    /// <summary>Once the scope has ended, only singletons are left.</summary>
    IServiceProvider Services { get; }
}
