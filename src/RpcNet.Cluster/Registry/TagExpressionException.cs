namespace RpcNet.Cluster;

/// <summary>The exception for a malformed tag expression.</summary>
public sealed class TagExpressionException : FormatException
{
    internal TagExpressionException(string expression, int index, string complaint)
        : base($"The tag expression '{RpcText.ToPrintable(expression)}' is invalid at position {index + 1}: {complaint}")
    {
        Expression = expression;
        Position = index + 1;
    }

    /// <summary>The malformed expression.</summary>
    public string Expression { get; }

    /// <summary>The position of the error. 1 is the first character; the length plus 1 is the end.</summary>
    public int Position { get; }
}
