using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace RpcNet;

/// <summary>Stands for a decorator or a mock that has got call options. Each of its methods runs as a <see cref="DecoratedCall"/>.</summary>
[SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives a class from it.")]
[UnconditionalSuppressMessage("AOT", "IL3050", Justification = "Wrap refuses where code can't be generated.")]
[UnconditionalSuppressMessage("Trimming", "IL2091", Justification = "The wrapped object has each method that the application calls.")]
internal class OptionsProxy : DispatchProxy
{
    private object _inner = null!;
    private Type _contract = null!;
    private RpcCallOptions _options = null!;

    /// <exception cref="ArgumentException">No object can stand for the client.</exception>
    public static TService Wrap<TService>(TService client, RpcCallOptions options)
        where TService : class
    {
        if (!typeof(TService).IsInterface || !RuntimeFeature.IsDynamicCodeSupported)
        {
            var remedy = typeof(TService).IsInterface
                ? $"With Native AOT, it must implement IRpcClient<{typeof(TService).Name}>."
                : "Use a variable whose type is the contract's interface.";
            throw new ArgumentException($"Call options can't reach the calls of {client.GetType().Name}. {remedy}", nameof(client));
        }

        var wrapper = Create<TService, OptionsProxy>();
        var proxy = (OptionsProxy)(object)wrapper;
        var earlier = client as OptionsProxy;
        proxy._inner = earlier?._inner ?? client;
        proxy._contract = earlier?._contract ?? typeof(TService);
        proxy._options = RpcCallOptions.Add(earlier?._options, options)!;
        return wrapper;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        var call = new DecoratedCall(_contract, _options);
        object? result = null;
        try
        {
            result = call.Run(() => targetMethod!.Invoke(_inner, BindingFlags.DoNotWrapExceptions, binder: null, args, culture: null));
            return result is null ? null : Follow(call, targetMethod!.ReturnType, result);
        }
        finally
        {
            call.Ended ??= result as Task ?? Task.CompletedTask;
        }
    }

    private static ValueTask<T> FollowValueTask<T>(DecoratedCall call, ValueTask<T> result)
    {
        var task = result.AsTask();
        call.Ended = task;
        return new(task);
    }

    /// <summary>The body of an iterator runs only when it's read, so each enumeration is a call.</summary>
    /// <param name="read">Ends the call that has returned the stream, which may have started a task to fill it.</param>
    private async IAsyncEnumerable<T> FollowStream<T>(
        IAsyncEnumerable<T> stream, TaskCompletionSource read, [EnumeratorCancellation] CancellationToken token)
    {
        var call = new DecoratedCall(_contract, _options);
        var items = call.Run(() => stream.GetAsyncEnumerator(token));
        Func<ValueTask<bool>> moveNext = items.MoveNextAsync;
        try
        {
            while (await call.Run(moveNext).ConfigureAwait(false))
            {
                yield return items.Current;
            }
        }
        finally
        {
            await call.Run(items.DisposeAsync).ConfigureAwait(false);
            call.Ended = Task.CompletedTask;
            read.TrySetResult();
        }
    }

    /// <summary>Returns a result that tells the call when it has ended.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2060", Justification = "The type arguments have no requirements.")]
    private object? Follow(DecoratedCall call, Type type, object result)
    {
        if (result is ValueTask pending)
        {
            call.Ended = pending.AsTask();
            return new ValueTask(call.Ended);
        }

        const BindingFlags Private = BindingFlags.NonPublic | BindingFlags.Static | BindingFlags.Instance;
        var definition = type.IsGenericType ? type.GetGenericTypeDefinition() : null;
        if (definition == typeof(ValueTask<>))
        {
            return typeof(OptionsProxy).GetMethod(nameof(FollowValueTask), Private)!
                .MakeGenericMethod(type.GenericTypeArguments).Invoke(obj: null, [call, result]);
        }

        if (definition == typeof(IAsyncEnumerable<>))
        {
            var read = new TaskCompletionSource();
            call.Ended = read.Task;
            return typeof(OptionsProxy).GetMethod(nameof(FollowStream), Private)!
                .MakeGenericMethod(type.GenericTypeArguments).Invoke(this, [result, read, CancellationToken.None]);
        }

        return result;
    }
}
