using System.Text.Unicode;

namespace RpcNet.Framing;

/// <summary>Writes the extension of a FAULT frame within the peer's limit.</summary>
/// <param name="maxBytes">The peer's limit.</param>
/// <param name="output">The buffer to write to.</param>
internal readonly struct FaultWriter(int maxBytes, PooledBufferWriter output)
{
    private const string Shortened = "... (shortened to fit the caller's limit)";
    private const string Omitted = " (details and trailers omitted, since they exceed the caller's limit)";

    /// <summary>A text's header grows from 1 byte to 5 with the text's length.</summary>
    private const int HeaderGrowth = 4;

    /// <summary>A text is cut only down to a few lines. Then other parts give way.</summary>
    private const int MinTextBytes = 256;

    /// <summary>
    /// Writes a fault. Programs act on its data, and people read its text. So a fault that's too large gives up its response
    /// metadata, then the end of its text, then its details and trailers, and last the data of its declared error.
    /// </summary>
    /// <param name="fault">The fault.</param>
    /// <param name="answer">The metadata and trailers of the call's context. The fault's own trailers are added to them.</param>
    /// <returns>False if the error's data or some validation errors were left out.</returns>
    public bool Write(RpcFaultException fault, in FrameExtension answer)
    {
        var data = new FaultData { Details = fault.Details, Error = fault.SerializedError, Invalid = fault.ValidationErrors };
        var whole = new FrameExtension
        {
            Message = fault.Message,
            Fault = data.Count == 0 ? null : data,
            Metadata = answer.Metadata,
            Ticket = fault.SlotTicket,
            Slot = fault.SlotTerms,
            Trailers = Join(answer.Trailers, fault.Trailers),
        };
        if (TryWrite(whole) || TryWrite(whole with { Metadata = null }) || TryShorten(whole with { Metadata = null }, Shortened))
        {
            return true;
        }

        if (TryShorten(new FrameExtension { Message = fault.Message, Fault = data with { Details = default } }, Omitted))
        {
            return true;
        }

        WriteWithoutData(fault);
        return false;
    }

    /// <summary>Cuts a text between two characters.</summary>
    private static string Cut(string text, int maxBytes)
    {
        Utf8.FromUtf16(text, new byte[Math.Max(0, maxBytes)], out var length, out _);
        return text[..length];
    }

    private static RpcMetadata? Join(RpcMetadata? first, RpcMetadata second)
    {
        if (first is not { Count: > 0 } || ReferenceEquals(first, second))
        {
            return second;
        }

        if (second.Count == 0)
        {
            return first;
        }

        var both = new RpcMetadata();
        both.AddAll(first);
        both.AddAll(second);
        return both;
    }

    /// <summary>Of the validation errors, the first ones stay.</summary>
    private void WriteWithoutData(RpcFaultException fault)
    {
        var error = fault.ErrorName is { } name ? new SerializedError(name) : null;
        var message = Cut(fault.Message, maxBytes / 3) + Omitted;
        for (var count = fault.ValidationErrors.Count; ; count = count * 3 / 4)
        {
            var data = new FaultData { Error = error, Invalid = fault.ValidationErrors.Take(count).ToDictionary() };
            if (TryWrite(new FrameExtension { Message = message, Fault = data }) || count == 0)
            {
                return;
            }
        }
    }

    /// <summary>Gives the texts the room that the other parts leave. An error that extends its base message has two texts.</summary>
    private bool TryShorten(in FrameExtension extension, string note)
    {
        var start = output.Count;
        WithTexts(extension, textBytes: 0, note).Write(output);
        var room = maxBytes - (output.Count - start);
        output.Truncate(start);

        var texts = extension.Fault?.Error?.BaseMessage is null ? 1 : 2;
        var textBytes = (room / texts) - HeaderGrowth;
        return textBytes >= Math.Min(MinTextBytes, extension.Message!.Length) && TryWrite(WithTexts(extension, textBytes, note));
    }

    private static FrameExtension WithTexts(in FrameExtension extension, int textBytes, string note)
    {
        var data = extension.Fault;
        if (data?.Error is { BaseMessage: { } baseMessage } error)
        {
            data = data with { Error = error with { BaseMessage = Cut(baseMessage, textBytes) + note } };
        }

        return extension with { Message = Cut(extension.Message!, textBytes) + note, Fault = data };
    }

    private bool TryWrite(in FrameExtension candidate)
    {
        var start = output.Count;
        candidate.Write(output);
        if (output.Count - start <= maxBytes)
        {
            return true;
        }

        output.Truncate(start);
        return false;
    }
}
