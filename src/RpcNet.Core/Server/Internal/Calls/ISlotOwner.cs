namespace RpcNet.Server.Internal;

/// <summary>The steps of admission that only a method's pipeline knows the time for. Only the flow that runs the call uses them.</summary>
internal interface ISlotOwner
{
    /// <summary>Waits for the slot of a call that has passed its queue. It waits here, because its filters must not run twice.</summary>
    /// <exception cref="RpcFaultException">The call gets no slot.</exception>
    Task EnterLateAsync(IncomingCall call);

    /// <summary>Stops counting a call against its method's stated limit. Does nothing the second time.</summary>
    /// <param name="fault">Null if the handler has returned a result.</param>
    void FreeSlot(IncomingCall call, RpcFaultException? fault);
}
