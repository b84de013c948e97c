namespace RpcNet.Cluster.Swim;

/// <summary>Whether a member counts for the quorum, as a number that only grows. Of two numbers for one member, the higher one holds.</summary>
/// <param name="Number">Goes through the values of <see cref="VoteState"/> again and again.</param>
internal readonly record struct Vote(ulong Number)
{
    public VoteState State => (VoteState)(Number % 4);

    /// <summary>The next higher vote with a state.</summary>
    public Vote ChangeTo(VoteState state) => new(Number - (Number % 4) + (ulong)state + (state > State ? 0UL : 4UL));

    /// <summary>
    /// Whether the member is counted. While its vote changes, it counts only against a side that doesn't reach it. So a majority is one both with the member and
    /// without it.
    /// </summary>
    public bool Counts(bool isReached) => State == VoteState.Active || (State != VoteState.Retired && !isReached);
}

/// <summary>The states of a <see cref="Vote"/>. The numbers are those on the wire.</summary>
internal enum VoteState : byte
{
    Active = 0,
    Retiring = 1,
    Retired = 2,
    Returning = 3,
}
