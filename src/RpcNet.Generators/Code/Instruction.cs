using Microsoft.CodeAnalysis;

namespace RpcNet.Generators.Code;

/// <summary>The operations of a small stack machine, to which both C# and IL are reduced.</summary>
internal enum Op
{
    /// <summary>Pushes null, zero or default.</summary>
    Zero,

    /// <summary>Replaces Number values with one that's computed from them.</summary>
    Compute,

    /// <summary>Replaces two values with whether they're equal, or differ.</summary>
    Compare,

    /// <summary>Pushes the address of the argument or local variable Number.</summary>
    Variable,

    /// <summary>Replaces an object with the address of its field Symbol, or of an element.</summary>
    Field,

    /// <summary>Marks code that changes the static field Symbol.</summary>
    ChangeStatic,

    /// <summary>Replaces an address with its value.</summary>
    Read,

    /// <summary>Pops an address, and then the value to put there.</summary>
    Write,
    Swap,
    Duplicate,
    Pop,

    /// <summary>Replaces Number arguments with the result of Symbol. A void method has a result too.</summary>
    Call,
    CallVirtual,
    New,

    /// <summary>Names its place Number.</summary>
    Label,
    Jump,

    /// <summary>Pops a condition, and may jump to the label Number.</summary>
    Branch,
    Return,
    Throw,
}

/// <summary>One step of a method. The symbol is null if the compilation doesn't have it.</summary>
internal sealed record Instruction(Op Op, int Number = 0, ISymbol? Symbol = null)
{
    /// <summary>Variables below this number are arguments, beginning with <c>this</c>.</summary>
    public const int FirstLocal = 1 << 16;

    public static implicit operator Instruction(Op op) => new(op);
}
