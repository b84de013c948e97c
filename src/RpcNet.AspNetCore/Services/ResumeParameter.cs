using System.Reflection;
using System.Runtime.CompilerServices;
using RpcNet.AspNetCore.Json;
using RpcNet.JsonForms;

namespace RpcNet.AspNetCore.Services;

/// <summary>The parameter of a method that has [RpcResume].</summary>
internal sealed class ResumeParameter(ParameterInfo parameter, JsonMember[] arguments)
{
    private readonly int _index = Array.FindIndex(arguments, argument => argument.CodeName == parameter.Name);

    public JsonMember Member => arguments[_index];

    /// <summary>Whether it counts items or bytes. Otherwise it's the last item.</summary>
    public bool IsCount { get; } = parameter.ParameterType == typeof(int) || parameter.ParameterType == typeof(long);

    /// <summary>Whether a request without this argument gets the whole stream.</summary>
    public bool StartsAtZero { get; } = !parameter.HasDefaultValue || parameter.DefaultValue is 0L;

    /// <summary>Returns null if the method can't resume.</summary>
    public static ResumeParameter? Find(MethodInfo declaration, ArgumentsForm arguments) =>
        Array.Find(declaration.GetParameters(), static p => p.IsDefined(typeof(RpcResumeAttribute))) is { } parameter
            ? new ResumeParameter(parameter, arguments.Parameters)
            : null;

    /// <param name="request">The only argument, or a tuple of all.</param>
    public long ReadCount(object request)
    {
        var count = arguments.Length == 1 ? request : ((ITuple)request)[_index];
        return count as int? ?? (long)count!;
    }
}
