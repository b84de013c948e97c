using System.ComponentModel;
using System.ComponentModel.DataAnnotations;

namespace RpcNet.ArgumentValidation;

/// <summary>What the attributes of a parameter, property or field say about its value.</summary>
internal sealed class ValueRules(string name, IReadOnlyCollection<Attribute> attributes)
{
    private readonly DisplayAttribute? _display = attributes.OfType<DisplayAttribute>().FirstOrDefault();
    private readonly DisplayNameAttribute? _displayName = attributes.OfType<DisplayNameAttribute>().FirstOrDefault();

    public string Name => name;

    /// <summary>The name in messages, which may depend on the culture.</summary>
    public string DisplayName => (_display?.GetName() ?? _displayName?.DisplayName) is { Length: > 0 } text ? text : name;

    public ValidationAttribute[] Attributes { get; } = [.. attributes.OfType<ValidationAttribute>()];

    public bool IsAsync { get; } = attributes.Any(static a => a is AsyncValidationAttribute);

    /// <summary>Whether the author has excluded the value from validation.</summary>
    public bool IsSkipped { get; } = attributes.Any(static a => a.GetType().Name is "SkipValidationAttribute" or "ValidateNeverAttribute");
}
