using RpcNet.Memory;

namespace RpcNet.Client.Internal;

/// <summary>Applies the memory budget to the new calls of a channel, and counts their arguments. Thread-safe.</summary>
internal sealed class OutgoingMemory(MemoryBudget budget)
{
    /// <summary>Smaller arguments take less than the call's own objects.</summary>
    private const int SmallBytes = 1024;

    private readonly MemoryAccount _arguments = new(budget);

    /// <summary>Counts the serialized arguments of a call. Returns what to pass to <see cref="Leave"/>.</summary>
    /// <exception cref="RpcFaultException">ResourceExhausted: the budget is full.</exception>
    public int Enter(MessageSnapshot? arguments)
    {
        if (arguments is not { Bytes: > SmallBytes and var bytes })
        {
            return 0;
        }

        if (budget.IsFull && !Admits(bytes))
        {
            throw StreamAdmission.CreateRefusal(budget);
        }

        _arguments.Add(bytes);
        return bytes;
    }

    public void Leave(int bytes) => _arguments.Add(-bytes);

    /// <summary>The channel stands for both the caller and the method, so a slow target doesn't stop the calls to others.</summary>
    private bool Admits(int bytes)
    {
        if (budget.Admits(own: 0, callerBytes: _arguments.Bytes, methodBytes: _arguments.Bytes + bytes))
        {
            return true;
        }

        return StreamAdmission.IsInHandler && !budget.IsExhausted();
    }
}
