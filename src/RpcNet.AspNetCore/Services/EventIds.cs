using System.Buffers;
using System.Buffers.Text;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using RpcNet.AspNetCore.Json;
using RpcNet.Framing;
using RpcNet.JsonForms;
using RpcNet.Serialization;

namespace RpcNet.AspNetCore.Services;

/// <summary>
/// Writes and reads the ids of the events in a GET response. A browser's EventSource connects again whenever a response ends, and
/// sends the last id. That id is the argument with which the stream continues, or it says that the call is over.
/// </summary>
internal sealed class EventIds(HttpRequest request, HttpMethodModel model, RequestSide arguments, RequestLimits limits)
{
    private const string Header = "Last-Event-ID";

    /// <summary>Its id then fits into a header of 8 KiB, which is nginx's default limit.</summary>
    private const int MaxItemBytes = 4096;

    private long? _count;
    private ArgumentsForm? _itemForm;

    /// <summary>The line that keeps a browser from making the call again.</summary>
    public static ReadOnlySpan<byte> End => "id: end\n"u8;

    /// <summary>Whether the caller has seen the end of this call.</summary>
    public bool HasEnded => LastId == "end";

    private string LastId => request.Headers[Header].ToString();

    /// <summary>Returns the JSON of the argument with [RpcResume]; null if the stream starts as its query says.</summary>
    /// <exception cref="BadHttpRequestException">The id isn't one that this class writes.</exception>
    public string? FindResumeArgument()
    {
        if (model.Resume is null || LastId is not { Length: > 0 } id)
        {
            return null;
        }

        if (model.Resume.IsCount && !id.AsSpan().ContainsAnyExceptInRange('0', '9'))
        {
            return id;
        }

        if (!model.Resume.IsCount && Base64Url.IsValid(id))
        {
            return Encoding.UTF8.GetString(Base64Url.DecodeFromChars(id));
        }

        throw new BadHttpRequestException(
            $"The stream can't continue from this {Header}. It's not from this method, or its item exceeds {MaxItemBytes} bytes or has "
            + "members that a request can't set.");
    }

    /// <summary>Writes the line with an item's id, if the method can resume.</summary>
    /// <param name="item">The item as MessagePack.</param>
    public void Write<T>(ReadOnlyMemory<byte> item, RpcMarshaller<T> marshaller, IBufferWriter<byte> output)
    {
        if (model.Resume is null)
        {
            return;
        }

        string id;
        if (model.Resume.IsCount)
        {
            _count = (_count ?? model.Resume.ReadCount(arguments.GetArguments<object>())) + 1;
            id = FormattableString.Invariant($"{_count}");
        }
        else
        {
            // Without a new id, the browser would continue from an earlier item.
            using var json = new PooledBufferWriter();
            model.Forms.Result!.Write(item, json, JsonDialect.Http);
            id = json.Count <= MaxItemBytes && ComesBackWhole(item, json.WrittenSpan, marshaller)
                ? Base64Url.EncodeToString(json.WrittenSpan)
                : "(none)";
        }

        Encoding.ASCII.GetBytes($"id: {id}\n", output);
    }

    /// <summary>A request can't set private members, and JSON lacks ignored ones. Either may be the position in the stream.</summary>
    private bool ComesBackWhole<T>(ReadOnlyMemory<byte> item, ReadOnlySpan<byte> json, RpcMarshaller<T> marshaller)
    {
        _itemForm ??= new ArgumentsForm([model.Resume!.Member]);
        byte[] argument = [.. Encoding.UTF8.GetBytes($"{{\"{JsonEncodedText.Encode(model.Resume!.Member.Name)}\":"), .. json, (byte)'}'];
        try
        {
            using var again = new PooledBufferWriter();
            var read = _itemForm.Read(argument, marshaller, limits.Expansion, isForwarded: false);
            marshaller.Write(MessagePackRpcSerializer.Default, again, (T)read.Value!);
            return again.WrittenSpan.SequenceEqual(item.Span);
        }
        catch (RpcFaultException)
        {
            return false;
        }
    }
}
