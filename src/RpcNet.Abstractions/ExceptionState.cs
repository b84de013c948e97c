using System.Reflection;
using System.Runtime.Serialization;

namespace RpcNet;

/// <summary>Reads and writes what the constructors of the runtime's exceptions store.</summary>
internal static class ExceptionState
{
    private static readonly FieldInfo? MessageField =
        typeof(Exception).GetField("_message", BindingFlags.Instance | BindingFlags.NonPublic);

    private static readonly ConstructorInfo WithMessage = typeof(Exception).GetConstructor([typeof(string)])!;

    /// <summary>Runs only the constructor of Exception, on an uninitialized object.</summary>
    public static void Initialize(Exception error) => WithMessage.Invoke(error, [null]);

    /// <summary>Returns the message without what an override of <see cref="Exception.Message"/> adds to it.</summary>
    public static string? GetMessage(Exception error)
    {
        if (MessageField?.FieldType == typeof(string))
        {
            return (string?)MessageField.GetValue(error);
        }

        // The public way is the second choice: it's obsolete, formats the stack trace, and can be overridden.
        try
        {
#pragma warning disable SYSLIB0050, SYSLIB0051
            var info = new SerializationInfo(typeof(Exception), new FormatterConverter());
            error.GetObjectData(info, default);
#pragma warning restore SYSLIB0050, SYSLIB0051
            return info.GetString(nameof(error.Message));
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return error.Message;
        }
    }

    public static void SetMessage(Exception error, string message) => Construct(error, WithMessage, [message]);

    public static void SetParamName(ArgumentException error, string? name)
    {
        var constructor = typeof(ArgumentException).GetConstructor([typeof(string), typeof(string)])!;
        Construct(error, constructor, [GetMessage(error), name]);
    }

    /// <summary>These values have no setters, but reflection can run a public constructor on an existing object.</summary>
    private static void Construct(Exception error, ConstructorInfo constructor, object?[] arguments)
    {
        var code = error.HResult;
        constructor.Invoke(error, arguments);
        error.HResult = code;
    }
}
