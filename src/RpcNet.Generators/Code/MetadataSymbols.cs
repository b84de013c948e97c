using System.Collections.Immutable;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using Microsoft.CodeAnalysis;

namespace RpcNet.Generators.Code;

/// <summary>Finds the symbols for the tokens in a module's IL. Types in signatures are compared by their names.</summary>
internal sealed class MetadataSymbols(Compilation compilation, IModuleSymbol module, MetadataReader metadata)
    : ISignatureTypeProvider<string, object?>
{
    public MethodSignature<string> SignatureOf(EntityHandle method) => method.Kind switch
    {
        HandleKind.MethodSpecification => SignatureOf(metadata.GetMethodSpecification((MethodSpecificationHandle)method).Method),
        HandleKind.MemberReference => metadata.GetMemberReference((MemberReferenceHandle)method).DecodeMethodSignature(this, null),
        _ => metadata.GetMethodDefinition((MethodDefinitionHandle)method).DecodeSignature(this, null),
    };

    public ISymbol? Find(EntityHandle member)
    {
        switch (member.Kind)
        {
            case HandleKind.MethodSpecification:
                return Find(metadata.GetMethodSpecification((MethodSpecificationHandle)member).Method);
            case HandleKind.MethodDefinition:
                var method = metadata.GetMethodDefinition((MethodDefinitionHandle)member);
                return Find(member, method.GetDeclaringType(), method.Name);
            case HandleKind.FieldDefinition:
                var field = metadata.GetFieldDefinition((FieldDefinitionHandle)member);
                return Find(member, field.GetDeclaringType(), field.Name);
            default:
                var reference = metadata.GetMemberReference((MemberReferenceHandle)member);
                return Find(member, reference.Parent, reference.Name);
        }
    }

    public string GetTypeFromDefinition(MetadataReader reader, TypeDefinitionHandle handle, byte rawTypeKind)
    {
        var type = reader.GetTypeDefinition(handle);
        var outer = type.IsNested ? NameOf(reader, type.GetDeclaringType()) + "+" : reader.GetString(type.Namespace) + ".";
        return outer.TrimStart('.') + reader.GetString(type.Name);
    }

    public string GetTypeFromReference(MetadataReader reader, TypeReferenceHandle handle, byte rawTypeKind)
    {
        var type = reader.GetTypeReference(handle);
        var isNested = type.ResolutionScope.Kind == HandleKind.TypeReference;
        var outer = isNested ? NameOf(reader, type.ResolutionScope) + "+" : reader.GetString(type.Namespace) + ".";
        return outer.TrimStart('.') + reader.GetString(type.Name);
    }

    public string GetTypeFromSpecification(
        MetadataReader reader, object? genericContext, TypeSpecificationHandle handle, byte rawTypeKind) =>
        reader.GetTypeSpecification(handle).DecodeSignature(this, null);

    public string GetGenericInstantiation(string genericType, ImmutableArray<string> typeArguments) =>
        $"{genericType}({string.Join(",", typeArguments)})";

    public string GetPrimitiveType(PrimitiveTypeCode typeCode) => "System." + typeCode;

    public string GetSZArrayType(string elementType) => "[]" + elementType;

    public string GetArrayType(string elementType, ArrayShape shape) => $"[{shape.Rank}]{elementType}";

    public string GetByReferenceType(string elementType) => "&" + elementType;

    public string GetPointerType(string elementType) => "*" + elementType;

    public string GetFunctionPointerType(MethodSignature<string> signature) => Text(signature);

    public string GetGenericMethodParameter(object? genericContext, int index) => "!!" + index;

    public string GetGenericTypeParameter(object? genericContext, int index) => "!" + index;

    public string GetModifiedType(string modifier, string unmodifiedType, bool isRequired) => unmodifiedType;

    public string GetPinnedType(string elementType) => elementType;

    private static string Text(MethodSignature<string> signature) =>
        $"{signature.ReturnType} {signature.GenericParameterCount} {string.Join(",", signature.ParameterTypes)}";

    private ISymbol? Find(EntityHandle member, EntityHandle owner, StringHandle name)
    {
        var typeName = NameOf(metadata, owner).Split('(')[0];
        var type = module.ContainingAssembly.GetTypeByMetadataName(typeName)
            ?? compilation.GetTypesByMetadataName(typeName).FirstOrDefault(static t => t.DeclaredAccessibility == Accessibility.Public);
        return type?.GetMembers(metadata.GetString(name)).FirstOrDefault(m => m is not IMethodSymbol || HasSignature(m));

        bool HasSignature(ISymbol method) =>
            method.MetadataToken != 0
            && method.ContainingModule.GetMetadata()?.GetMetadataReader() is { } reader
            && reader.GetMethodDefinition(MetadataTokens.MethodDefinitionHandle(method.MetadataToken)) is var definition
            && Text(definition.DecodeSignature(this, null)) == Text(SignatureOf(member));
    }

    private string NameOf(MetadataReader reader, EntityHandle type) => type.Kind switch
    {
        HandleKind.TypeDefinition => GetTypeFromDefinition(reader, (TypeDefinitionHandle)type, 0),
        HandleKind.TypeReference => GetTypeFromReference(reader, (TypeReferenceHandle)type, 0),
        HandleKind.TypeSpecification => GetTypeFromSpecification(reader, null, (TypeSpecificationHandle)type, 0),
        _ => "?",
    };
}
