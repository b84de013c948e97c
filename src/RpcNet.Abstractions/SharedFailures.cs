using System.Runtime.CompilerServices;

namespace RpcNet;

/// <summary>
/// When one exception ends many calls, as in a batch, each call throws a wrapper of its own. A server looks for a declared error inside these
/// wrappers, but never inside an application's own.
/// </summary>
internal static class SharedFailures
{
    private static readonly ConditionalWeakTable<Exception, Exception> Causes = [];

    /// <summary>Returns an exception for one of the calls.</summary>
    /// <param name="cause">What ended all of them.</param>
    /// <param name="message">The message if the cause isn't a fault.</param>
    public static Exception Wrap(Exception cause, string message)
    {
        Exception wrapper = RpcFaultException.Of(cause) is { } fault
            ? new RpcFaultException(fault.Status, fault.Message, fault.Details, cause)
            {
                MayHaveExecuted = fault.MayHaveExecuted,
                Trailers = fault.Trailers,
                ValidationErrors = fault.ValidationErrors,
            }
            : new InvalidOperationException(message, cause);
        Causes.Add(wrapper, cause);
        return wrapper;
    }

    public static Exception Unwrap(Exception exception) => Causes.TryGetValue(exception, out var cause) ? cause : exception;
}
