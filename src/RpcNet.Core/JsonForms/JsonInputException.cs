namespace RpcNet.JsonForms;

/// <summary>A caller's JSON isn't what the method takes.</summary>
/// <param name="message">What's wrong, in the words of the dialect.</param>
/// <param name="cause">What the application's code has thrown.</param>
internal sealed class JsonInputException(string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>Such as "order.lines[2].quantity"; empty for the whole.</summary>
    public string Path { get; init; } = "";

    /// <summary>The number of bytes before the value.</summary>
    public long Position { get; init; }
}
