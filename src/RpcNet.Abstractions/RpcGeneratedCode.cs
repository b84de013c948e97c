using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;

namespace RpcNet;

/// <summary>Helpers for generated code. Don't call them from your own code.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RpcGeneratedCode
{
    /// <summary>Checks an argument that the contract declares without "?", and returns it.</summary>
    /// <exception cref="ArgumentNullException">The argument is null.</exception>
    public static T NotNull<T>([NotNull] T? argument, string parameter, string method)
        where T : class =>
        argument ?? throw new ArgumentNullException(
            parameter, $"{method} doesn't accept null for this parameter. Pass a value, or declare the parameter with '?' in the contract.");

    /// <summary>Returns the options that replace a client's current ones: the sum of both.</summary>
    public static RpcCallOptions? ReplaceOptions(RpcCallOptions? current, RpcCallOptions? options) => RpcCallOptions.Add(current, options);

    /// <summary>Converts the call of a method without a result.</summary>
    public static ValueTask WithoutResult(ValueTask<RpcEmpty> call)
    {
        if (!call.IsCompletedSuccessfully)
        {
            return new ValueTask(call.AsTask());
        }

        // Reading the result returns a pooled source to its pool.
        _ = call.Result;
        return default;
    }

    /// <summary>Converts the task of a handler without a result.</summary>
    public static ValueTask<RpcEmpty> WithEmptyResult(ValueTask call)
    {
        if (call.IsCompletedSuccessfully)
        {
            call.GetAwaiter().GetResult();
            return default;
        }

        return Await(call);

        static async ValueTask<RpcEmpty> Await(ValueTask call)
        {
            await call.ConfigureAwait(false);
            return default;
        }
    }
}
