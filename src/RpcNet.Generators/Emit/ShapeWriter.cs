namespace RpcNet.Generators.Emit;

/// <summary>Writes the module initializer that registers the shapes of the assembly's types.</summary>
internal static class ShapeWriter
{
    /// <summary>Registers the serializer for types with attributes of MessagePack-CSharp.</summary>
    public const string RegisterMessagePack = "global::RpcNet.Serialization.MessagePackCSharpRpcSerializer.RegisterAttributedTypes();";

    /// <summary>Keeps the serializer for shapes that aren't registered in a native program.</summary>
    public const string KeepShapes = "global::RpcNet.Messages.MessageCodecs.KeepShapes();";

    /// <summary>Registers a shape provider.</summary>
    public static string Register(string provider) => $"{Names.Rpc}RpcShapes.Register({provider});";

    public static string Write(IEnumerable<string> registrations)
    {
        var code = Names.StartFile();
        code.Line(Names.GeneratedCode);
        code.Open("file static class RpcShapeRegistration");
        code.Line(Names.ModuleInitializer);
        code.Open("internal static void Register()");
        foreach (var registration in registrations)
        {
            code.Line(registration);
        }

        code.Close();
        code.Close();
        return code.ToString();
    }
}
