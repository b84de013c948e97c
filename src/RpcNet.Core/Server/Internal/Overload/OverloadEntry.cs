namespace RpcNet.Server.Internal;

/// <summary>A call that arrives while an <see cref="OverloadController"/> acts. Times are seconds.</summary>
/// <param name="timeout">Infinite for none.</param>
/// <param name="onDecided">Told once whether the call starts or is refused. It must not call the controller.</param>
internal sealed class OverloadEntry(object caller, double timeout, Action<bool> onDecided)
{
    public object Caller => caller;

    public double Timeout => timeout;

    public Action<bool> OnDecided => onDecided;

    /// <summary>Null unless the call waits.</summary>
    public LinkedListNode<OverloadEntry>? Place { get; set; }

    public double? StartedAt { get; set; }

    /// <summary>The running calls when it started, including itself.</summary>
    public int Crowd { get; set; }

    /// <summary>Whether it was one of the first calls after a gap.</summary>
    public bool IsProbe { get; set; }
}
