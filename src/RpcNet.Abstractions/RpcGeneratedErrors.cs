using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace RpcNet;

/// <summary>Helpers for the generated code of declared errors and validation. Don't call them from your own code.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RpcGeneratedErrors
{
    private const DynamicallyAccessedMemberTypes Data = DynamicallyAccessedMemberTypes.AllProperties | DynamicallyAccessedMemberTypes.AllFields
        | DynamicallyAccessedMemberTypes.AllConstructors | DynamicallyAccessedMemberTypes.Interfaces;

    private const DynamicallyAccessedMemberTypes Methods = DynamicallyAccessedMemberTypes.PublicMethods | DynamicallyAccessedMemberTypes.Interfaces;

    /// <summary>Throws a declared error instead of the fault that carries it.</summary>
    public static async ValueTask<T> Unwrap<T>(ValueTask<T> call)
    {
        try
        {
            return await call.ConfigureAwait(false);
        }
        catch (RpcFaultException fault) when (fault.Error is { } error)
        {
            throw error;
        }
    }

    /// <summary>Throws a declared error instead of the fault that carries it.</summary>
    public static async IAsyncEnumerable<T> Unwrap<T>(IAsyncEnumerable<T> call, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var items = call.GetAsyncEnumerator(cancellationToken);
        await using (items.ConfigureAwait(false))
        {
            while (true)
            {
                try
                {
                    if (!await items.MoveNextAsync().ConfigureAwait(false))
                    {
                        yield break;
                    }
                }
                catch (RpcFaultException fault) when (fault.Error is { } error)
                {
                    throw error;
                }

                yield return items.Current;
            }
        }
    }

    /// <summary>Makes the trimmer keep a type's properties, fields and constructors with their attributes.</summary>
    public static Type KeepData([DynamicallyAccessedMembers(Data)] Type type) => type;

    /// <summary>Makes the trimmer keep a type's methods with their attributes.</summary>
    public static Type KeepMethods([DynamicallyAccessedMembers(Methods)] Type type) => type;
}
