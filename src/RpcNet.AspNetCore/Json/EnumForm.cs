using System.Globalization;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using RpcNet.Descriptions.Internal;
using RpcNet.Framing;
using RpcNet.Messages;

namespace RpcNet.AspNetCore.Json;

/// <summary>An enum as its name. A number is accepted too, and written if it has no name.</summary>
internal sealed class EnumForm : JsonForm
{
    private readonly Type _type;
    private readonly EnumNames _names;
    private readonly bool _isFlags;
    private readonly Int128 _least;
    private readonly Int128 _most;

    public EnumForm(Type type)
    {
        var numbers = type.GetFields(BindingFlags.Public | BindingFlags.Static).Select(static constant => KeyValuePair.Create(
            constant.GetCustomAttribute<JsonStringEnumMemberNameAttribute>()?.Name ?? constant.Name, (JsonNode?)ToDecimal(constant)));
        (_type, _isFlags) = (type, type.IsDefined(typeof(FlagsAttribute)));
        _names = new EnumNames(JsonElement.Parse(new JsonObject(numbers.DistinctBy(static n => n.Key)).ToJsonString()), _isFlags);
        var underlying = type.GetEnumUnderlyingType();
        (_least, _most) = ((Int128)ToDecimal(underlying.GetField(nameof(int.MinValue))!), (Int128)ToDecimal(underlying.GetField(nameof(int.MaxValue))!));

        static decimal ToDecimal(FieldInfo constant) => Convert.ToDecimal(constant.GetRawConstantValue(), CultureInfo.InvariantCulture);
    }

    public override bool IsText => true;

    public override void Read(ref Utf8JsonReader json, PooledBufferWriter payload) => ScalarForms.WriteInteger(
        payload,
        json.TokenType is JsonTokenType.String or JsonTokenType.PropertyName or JsonTokenType.Number && _names.TryParse(GetText(json), out var number) && number >= _least && number <= _most
            ? number
            : throw JsonInputException.Unexpected(json, _names.Expected));

    public override JsonObject Describe(SchemaSet schemas) => schemas.Refer(_type, () => _isFlags
        ? new JsonObject { ["type"] = "string", ["description"] = $"Any of {string.Join(", ", _names.All)}, separated by commas." }
        : new JsonObject { ["type"] = "string", ["enum"] = new JsonArray([.. _names.All.Select(static n => (JsonNode)n)]) });

    protected override void WriteNotNull(ref MessageReader payload, Utf8JsonWriter json)
    {
        var number = ScalarForms.ReadInteger(ref payload);
        if ((_names.Format(number) ?? (_isFlags || _most > uint.MaxValue ? number.ToString(CultureInfo.InvariantCulture) : null)) is { } name)
        {
            json.WriteStringValue(name);
        }
        else
        {
            json.WriteNumberValue((long)number);
        }
    }
}
