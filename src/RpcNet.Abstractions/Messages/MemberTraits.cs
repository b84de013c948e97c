using System.ComponentModel;

namespace RpcNet.Messages;

/// <summary>How a member of a message is treated. For generated code only.</summary>
[Flags]
[EditorBrowsable(EditorBrowsableState.Never)]
public enum MemberTraits
{
    /// <summary>It's written, and may be missing or null.</summary>
    None = 0,

    /// <summary>A message without it is refused.</summary>
    Required = 1,

    /// <summary>A message with null in it is refused.</summary>
    RefusesNull = 2,

    /// <summary>It's declared without "?", which schemas show.</summary>
    NotNullable = 4,

    /// <summary>The constructor takes it.</summary>
    Parameter = 8,

    /// <summary>It's only read. Such members come last, unless they have keys.</summary>
    NotWritten = 16,

    /// <summary>It has a public setter in a type whose setters may affect each other. It's set first, and again if it has changed.</summary>
    SetFirst = 32,

    /// <summary>Nil means that it's missing: it's a gap in an array of members, or a protobuf field that isn't set.</summary>
    NilIsMissing = 64,

    /// <summary>It may be a view of other members, so it's set after them.</summary>
    SetLast = 128,

    /// <summary>Its constructor or setter may change the value. The receiver then stores the value that was sent.</summary>
    Corrected = 256,
}
