using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;

namespace RpcNet.Architecture.Tests.Friends;

/// <summary>What an assembly's metadata says about its internals, its friends, and its use of other assemblies.</summary>
/// <remarks>The compiler copies the value of a constant, so the use of a constant leaves no trace here.</remarks>
internal sealed class CompiledAssembly
{
    // A key includes the signature, because one overload can be public and another internal.
    private readonly Dictionary<string, string> _internals = [];
    private readonly HashSet<string> _references = [];

    public CompiledAssembly(string path)
    {
        using var file = new PEReader(File.OpenRead(path));
        MetadataReader reader = file.GetMetadataReader();
        Name = reader.GetString(reader.GetAssemblyDefinition().Name);
        Friends = [.. ReadFriends(reader)];
        foreach (TypeDefinitionHandle type in reader.TypeDefinitions)
        {
            ReadInternals(reader, type);
        }

        _references.UnionWith(reader.TypeReferences.Select(type => SignatureText.Of(reader, type)));
        _references.UnionWith(reader.MemberReferences.Select(member => KeyOf(reader, member)));
    }

    public string Name { get; }

    public IReadOnlyList<string> Friends { get; }

    /// <summary>The internal types, and the internal members of public types, that a friend refers to.</summary>
    public IEnumerable<string> InternalsUsedBy(CompiledAssembly friend) =>
        _internals.Where(entry => friend._references.Contains(entry.Key)).Select(entry => entry.Value).Distinct();

    private static IEnumerable<string> ReadFriends(MetadataReader reader)
    {
        foreach (CustomAttributeHandle handle in reader.GetAssemblyDefinition().GetCustomAttributes())
        {
            CustomAttribute attribute = reader.GetCustomAttribute(handle);
            if (attribute.Constructor.Kind != HandleKind.MemberReference)
            {
                continue;
            }

            string constructor = KeyOf(reader, (MemberReferenceHandle)attribute.Constructor);
            if (constructor.Contains(".InternalsVisibleToAttribute:", StringComparison.Ordinal))
            {
                // The arguments follow a prolog of two bytes (ECMA-335, II.23.3). A public key may follow the name.
                BlobReader arguments = reader.GetBlobReader(attribute.Value);
                arguments.Offset = 2;
                yield return arguments.ReadSerializedString()!.Split(',')[0];
            }
        }
    }

    private static string KeyOf(MetadataReader reader, MemberReferenceHandle handle)
    {
        MemberReference member = reader.GetMemberReference(handle);
        string type = member.Parent.Kind switch
        {
            HandleKind.TypeReference => SignatureText.Of(reader, (TypeReferenceHandle)member.Parent),
            HandleKind.TypeSpecification => SignatureText.Of(reader, (TypeSpecificationHandle)member.Parent).Split('<')[0],
            _ => "",
        };
        string signature = member.GetKind() == MemberReferenceKind.Method
            ? SignatureText.Of(member.DecodeMethodSignature(SignatureText.Instance, null))
            : "";
        return $"{type}:{reader.GetString(member.Name)}{signature}";
    }

    private static bool IsPublic(MetadataReader reader, TypeDefinition type) =>
        (type.Attributes & TypeAttributes.VisibilityMask) switch
        {
            TypeAttributes.Public => true,
            TypeAttributes.NestedPublic or TypeAttributes.NestedFamily or TypeAttributes.NestedFamORAssem =>
                IsPublic(reader, reader.GetTypeDefinition(type.GetDeclaringType())),
            _ => false,
        };

    private void ReadInternals(MetadataReader reader, TypeDefinitionHandle handle)
    {
        TypeDefinition type = reader.GetTypeDefinition(handle);
        string typeName = SignatureText.Of(reader, handle);
        if (!IsPublic(reader, type))
        {
            _internals[typeName] = typeName;
            return;
        }

        foreach (MethodDefinition method in type.GetMethods().Select(reader.GetMethodDefinition))
        {
            MethodAttributes access = method.Attributes & MethodAttributes.MemberAccessMask;
            if (access is MethodAttributes.Assembly or MethodAttributes.FamANDAssem)
            {
                string name = reader.GetString(method.Name);
                string signature = SignatureText.Of(method.DecodeSignature(SignatureText.Instance, null));
                _internals[$"{typeName}:{name}{signature}"] = $"{typeName}.{name}";
            }
        }

        foreach (FieldDefinition field in type.GetFields().Select(reader.GetFieldDefinition))
        {
            FieldAttributes access = field.Attributes & FieldAttributes.FieldAccessMask;
            if (access is FieldAttributes.Assembly or FieldAttributes.FamANDAssem)
            {
                string name = reader.GetString(field.Name);
                _internals[$"{typeName}:{name}"] = $"{typeName}.{name}";
            }
        }
    }
}
