using System.Buffers;
using System.Reflection;

namespace RpcNet;

/// <summary>A field or property of a declared error.</summary>
internal abstract class ErrorMember(string name, MemberInfo? storage, bool isPublic)
{
    public string Name => name;

    /// <summary>False for private state that a public property is computed from.</summary>
    public bool IsPublic => isPublic;

    /// <summary>False if only a constructor can set it.</summary>
    public bool CanSet => storage is FieldInfo or PropertyInfo { CanWrite: true } || LacksParamNameField;

    /// <summary>Contracts name a private field of ArgumentException, which another runtime may not have.</summary>
    private bool LacksParamNameField => storage is null && name == nameof(ArgumentException.ParamName);

    public object? GetValue(Exception error) => storage switch
    {
        FieldInfo field => field.GetValue(error),
        PropertyInfo property => property.GetValue(error),
        _ when LacksParamNameField && error is ArgumentException argument => argument.ParamName,
        _ => throw new RpcSerializationException($"{error.GetType()} doesn't store {name} as it did when the contract was built. Build the contract again."),
    };

    public void SetValue(Exception error, object? value)
    {
        (storage as FieldInfo)?.SetValue(error, value);
        (storage as PropertyInfo)?.SetValue(error, value);
        if (LacksParamNameField)
        {
            ExceptionState.SetParamName((ArgumentException)error, (string?)value);
        }
    }

    public abstract void BindTo(ContractScope? scope);

    public abstract byte[] Write(IRpcSerializer serializer, object? value);

    public abstract object? Read(IRpcSerializer serializer, byte[] payload);

    public abstract void Describe(IRpcPayloadVisitor visitor);
}

internal sealed class ErrorMember<T>(string name, MemberInfo? storage, bool isPublic) : ErrorMember(name, storage, isPublic)
{
    private RpcMarshaller<T> _marshaller = RpcMarshaller.Value<T>();

    public override void BindTo(ContractScope? scope) => _marshaller = ScopedMarshaller<T>.Wrap(_marshaller, scope);

    public override byte[] Write(IRpcSerializer serializer, object? value)
    {
        var buffer = new ArrayBufferWriter<byte>();
        _marshaller.Write(serializer, buffer, (T)value!);
        return buffer.WrittenSpan.ToArray();
    }

    public override object? Read(IRpcSerializer serializer, byte[] payload) => _marshaller.Read(serializer, payload);

    public override void Describe(IRpcPayloadVisitor visitor) => _marshaller.Describe(visitor);
}
