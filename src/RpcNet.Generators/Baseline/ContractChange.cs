namespace RpcNet.Generators.Baseline;

/// <summary>What a change means for deployed peers.</summary>
internal enum ChangeKind
{
    /// <summary>Safe, but the file should be updated.</summary>
    Safe,

    /// <summary>An old and a new peer, in either role, can fail, or lose or misread a value.</summary>
    Breaking,

    MethodRemoved,
}

/// <summary>A difference between the baseline and the current contract.</summary>
/// <param name="Subject">The service or method.</param>
/// <param name="Text">What changed, as a clause.</param>
internal sealed record ContractChange(ChangeKind Kind, string Subject, string Text);

/// <summary>A place within a method, such as "order.Lines[].Item", that records the changes found there.</summary>
internal sealed record ChangePath(List<ContractChange> Changes, string Method, string Text)
{
    public ChangePath Append(string suffix) => this with { Text = Text + suffix };

    public ChangePath Member(BaselineValue member) => Append("." + member.Name);

    public void Break(string what) => Changes.Add(new(ChangeKind.Breaking, Method, $"'{Text}' {what}"));

    public void Note(string what) => Changes.Add(new(ChangeKind.Safe, Method, $"'{Text}' {what}"));
}
