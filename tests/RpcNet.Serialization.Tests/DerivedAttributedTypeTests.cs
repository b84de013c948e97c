using System.Buffers;
using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.Loader;
using MessagePack;

namespace RpcNet.Serialization.Tests;

public sealed class DerivedAttributedTypeTests
{
    [Fact]
    public void DerivedType_InAnAssemblyThatNoBuildChecks_FailsAtTheSender()
    {
        var animal = Load("Animal", typeof(object));
        dynamic all = Array.CreateInstance(animal, 1);
        var serializer = MessagePackCSharpRpcSerializer.WithRuntimeFormatters();
        all.SetValue(Activator.CreateInstance(animal), 0);
        Send();

        all.SetValue(Activator.CreateInstance(Load("Dog", animal)), 0);
        Assert.Contains("Dog derives from Animal", Assert.Throws<RpcSerializationException>(Send).Message, StringComparison.Ordinal);

        void Send() => serializer.Serialize(new ArrayBufferWriter<byte>(), all);
    }

    private static Type Load(string name, Type parent)
    {
        var assembly = new PersistedAssemblyBuilder(new(name), typeof(object).Assembly);
        var type = assembly.DefineDynamicModule(name).DefineType(name, TypeAttributes.Public, parent);
        type.SetCustomAttribute(new(typeof(MessagePackObjectAttribute).GetConstructors()[0], [true]));
        type.DefineField(name + "Id", typeof(int), FieldAttributes.Public);
        type.CreateType();
        using var image = new MemoryStream();
        assembly.Save(image);
        return AssemblyLoadContext.Default.LoadFromStream(new MemoryStream(image.ToArray())).GetType(name)!;
    }
}
