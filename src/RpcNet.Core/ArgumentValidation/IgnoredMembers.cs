using System.Reflection;
using System.Runtime.Serialization;
using System.Text.Json.Serialization;
using PolyType;

namespace RpcNet.ArgumentValidation;

/// <summary>Tells which members aren't part of a message. Each serializer obeys only its own attributes.</summary>
internal static class IgnoredMembers
{
    public static bool IsIgnored(MemberInfo member, Attribute[] attributes)
    {
        var ofType = member.DeclaringType!.GetCustomAttributes().ToArray();
        var isOfMessagePackCSharp = Has(ofType, "MessagePackObjectAttribute") && !Has(ofType, nameof(GenerateShapeAttribute));
        if (isOfMessagePackCSharp)
        {
            return HasIgnoreAttribute(attributes);
        }

        var isDataMember = Has(ofType, nameof(DataContractAttribute)) && Has(attributes, nameof(DataMemberAttribute));
        return attributes.OfType<PropertyShapeAttribute>().FirstOrDefault()?.Ignore ?? (!isDataMember && HasIgnoreAttribute(attributes));
    }

    public static bool IsIgnoredInJson(Attribute[] attributes) =>
        attributes.Any(static a => a is JsonIgnoreAttribute { Condition: JsonIgnoreCondition.Always or JsonIgnoreCondition.WhenReading });

    private static bool HasIgnoreAttribute(Attribute[] attributes) =>
        Has(attributes, nameof(IgnoreDataMemberAttribute)) || Has(attributes, "IgnoreMemberAttribute");

    private static bool Has(Attribute[] attributes, string name) => attributes.Any(a => a.GetType().Name == name);
}
