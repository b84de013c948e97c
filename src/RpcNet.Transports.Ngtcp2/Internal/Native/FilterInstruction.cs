using System.Runtime.InteropServices;

namespace RpcNet.Transports.Ngtcp2.Internal.Native;

/// <summary>An instruction of classic BPF: <c>struct sock_filter</c>.</summary>
[StructLayout(LayoutKind.Sequential)]
internal readonly struct FilterInstruction(ushort operation, int operand, byte skipIfTrue = 0, byte skipIfFalse = 0)
{
    public readonly ushort Operation = operation;
    public readonly byte SkipIfTrue = skipIfTrue;
    public readonly byte SkipIfFalse = skipIfFalse;
    public readonly int Operand = operand;
}

/// <summary>A program of classic BPF: <c>struct sock_fprog</c>.</summary>
[StructLayout(LayoutKind.Sequential)]
internal unsafe struct FilterProgram
{
    public ushort Length;
    public FilterInstruction* Instructions;
}
