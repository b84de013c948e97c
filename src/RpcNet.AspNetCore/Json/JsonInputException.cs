using System.ComponentModel.DataAnnotations;
using System.Text;
using System.Text.Json;

namespace RpcNet.AspNetCore.Json;

/// <summary>A caller's JSON isn't what the method takes. Exception filters record where.</summary>
/// <param name="message">What's wrong, as a sentence.</param>
/// <param name="cause">What the application's code has thrown.</param>
internal sealed class JsonInputException(string message, Exception? cause = null) : Exception(message, cause)
{
    private const int MaxShownBytes = 40;

    private string _path = "";

    /// <summary>Such as "order.lines[2].quantity"; "$" for the whole.</summary>
    public string Path => _path.Length == 0 ? "$" : _path.TrimStart('.');

    public static JsonInputException Unexpected(in Utf8JsonReader json, string expected, string reason = "")
    {
        var found = json.TokenType switch
        {
            JsonTokenType.StartObject => "an object",
            JsonTokenType.StartArray => "an array",
            JsonTokenType.String or JsonTokenType.PropertyName => $"\"{Shorten(json.ValueSpan)}\"",
            _ => Shorten(json.ValueSpan),
        };
        return new($"Expected {expected}, but found {found}.{(reason.Length == 0 ? "" : $" {reason}.")}");
    }

    /// <summary>A constructor, setter or converter has thrown. Only the exceptions that are about a value are meant for its sender.</summary>
    public static JsonInputException Refused(Exception error, string message) => new(
        error is ArgumentException or FormatException or OverflowException or JsonException or InvalidDataException or ValidationException ? message : "The value isn't valid.", error);

    public static JsonInputException NotUnicode() => new(@"The text isn't valid Unicode. Use UTF-8, and write \uD800 to \uDFFF only in pairs.");

    public static JsonInputException Missing(string name) => new JsonInputException("The value is required.") { _path = $".{name}" };

    public static JsonInputException Twice() => new("The name is given twice.");

    public static string Shorten(ReadOnlySpan<byte> text) => text.Length <= MaxShownBytes ? Encoding.UTF8.GetString(text) : $"{Encoding.UTF8.GetString(text[..MaxShownBytes])}…";

    /// <summary>Returns false, so that a filter lets the exception pass.</summary>
    public bool AddStep(string step)
    {
        _path = step + _path;
        return false;
    }

    public RpcFaultException ToFault() =>
        new(RpcStatusCode.InvalidArgument, _path.Length == 0 ? Message : $"{Path}: {Message}", innerException: this)
        {
            ValidationErrors = new Dictionary<string, string[]> { [Path] = [Message] },
        };
}
