
namespace RpcNet.Cluster.Leases;

internal enum LeaseStep : byte
{
    Read = 0,
    Take = 1,
    Renew = 2,
    Release = 3,

    /// <summary>Like a release, by a member that didn't get the lease or has lost it.</summary>
    Withdraw = 4,

    /// <summary>Like a read, but granted to one candidate at a time. That candidate then asks all members.</summary>
    Turn = 5,
}

/// <summary>What a member asks each other member about a lease.</summary>
internal readonly record struct LeaseRequest(LeaseStep Step, string Name, LeaseRecord Record)
{
    public static LeaseRequest Read(BinaryReader reader) => new((LeaseStep)reader.ReadByte(), reader.ReadString(), LeaseFields.Read(reader));

    public void Write(BinaryWriter writer)
    {
        writer.Write((byte)Step);
        writer.Write(Name);
        LeaseFields.Write(writer, Record);
    }
}

/// <param name="IsGranted">Whether the member has done what it was asked.</param>
/// <param name="IsInformed">Whether it can't have forgotten a promise that still lasts, as a member that has just restarted can.</param>
/// <param name="Record">Its promise that still lasts, if any, with the highest fencing number that it has seen.</param>
internal readonly record struct LeaseAnswer(bool IsGranted, bool IsInformed, LeaseRecord Record)
{
    /// <summary>The highest fencing number with which the job may have run, as far as the member knows.</summary>
    public long LastRun { get; init; }

    public static LeaseAnswer Read(BinaryReader reader)
    {
        var isGranted = reader.ReadBoolean();
        var isInformed = reader.ReadBoolean();
        _ = reader.ReadBoolean();
        var record = LeaseFields.Read(reader);
        _ = reader.ReadUInt16();
        return new LeaseAnswer(isGranted, isInformed, record) { LastRun = reader.ReadInt64() };
    }

    /// <remarks>Only members of 0.6 use two of the fields: whether this member has met the others, and how many it saw leave.</remarks>
    public void Write(BinaryWriter writer)
    {
        writer.Write(IsGranted);
        writer.Write(IsInformed);
        writer.Write(IsInformed);
        LeaseFields.Write(writer, Record);
        writer.Write((ushort)0);
        writer.Write(LastRun);
    }
}

file static class LeaseFields
{
    public static LeaseRecord Read(BinaryReader reader) =>
        new(reader.ReadString() is { Length: > 0 } holder ? holder : null, reader.ReadInt64(), reader.ReadInt64(), TimeSpan.FromTicks(reader.ReadInt64()));

    public static void Write(BinaryWriter writer, LeaseRecord record)
    {
        writer.Write(record.Holder ?? "");
        writer.Write(record.FencingNumber);
        writer.Write(record.Version);
        writer.Write(record.Duration.Ticks);
    }
}
