using System.Buffers;
using System.Runtime.CompilerServices;
using MessagePack;
using MessagePack.Formatters;

namespace RpcNet.Serialization;

/// <summary>
/// Gives a member that a message lacks its declared default. MessagePack-CSharp would pass zero or null, so such a message
/// is read by reflection. A complete message is left to the library.
/// </summary>
internal sealed class MissingMemberResolver(IFormatterResolver inner) : IFormatterResolver
{
    public IMessagePackFormatter<T>? GetFormatter<T>()
    {
        var formatter = inner.GetFormatter<T>();

        // The source generator nests its formatters. It also finds the application's, which can have any format.
        var isGenerated = formatter?.GetType() is { IsNested: true } or { Assembly.IsDynamic: true };
        if (!isGenerated || AttributedLayout.Of(typeof(T)) is not { } layout)
        {
            return formatter;
        }

        int[] defaulted = [.. Enumerable.Range(0, layout.Members.Length).Where(layout.LosesDefault)];
        return defaulted.Length == 0 ? formatter : new Formatter<T>(formatter!, layout, defaulted);
    }

    private sealed class Formatter<T>(IMessagePackFormatter<T> inner, AttributedLayout layout, int[] defaulted)
        : IMessagePackFormatter<T>
    {
        private readonly AttributedLayout.Member[] _members = layout.Members;
        private readonly bool _isMap = layout.Members[0].Key is null;

        /// <summary>Otherwise only the type's formatter can read the members, and the object is created twice.</summary>
        private readonly bool _readsMembers = RuntimeFeature.IsDynamicCodeSupported
            && !layout.Members.Any(static m => Attribute.IsDefined(m.Info, typeof(MessagePackFormatterAttribute)));

        public void Serialize(ref MessagePackWriter writer, T value, MessagePackSerializerOptions options) =>
            inner.Serialize(ref writer, value, options);

        public T Deserialize(ref MessagePackReader reader, MessagePackSerializerOptions options)
        {
            if (reader.IsNil || HasAllDefaulted(reader.CreatePeekReader()))
            {
                return inner.Deserialize(ref reader, options);
            }

            var copy = reader;
            object? draft = _readsMembers ? null : inner.Deserialize(ref copy, options);
            var sent = new Dictionary<int, object?>();
            options.Security.DepthStep(ref reader);
            var count = _isMap ? reader.ReadMapHeader() : reader.ReadArrayHeader();
            for (var position = 0; position < count; position++)
            {
                var index = _isMap ? ReadName(ref reader) : FindKey(position);
                if (RuntimeFeature.IsDynamicCodeSupported && index >= 0 && draft is null)
                {
                    sent[index] = MessagePackSerializer.Deserialize(_members[index].Type, ref reader, options);
                    continue;
                }

                reader.Skip();
                if (index >= 0)
                {
                    sent[index] = _members[index].Get(draft);
                }
            }

            reader.Depth--;
            return (T)layout.Create(typeof(T), sent);
        }

        private bool HasAllDefaulted(MessagePackReader reader)
        {
            if (!_isMap)
            {
                return reader.ReadArrayHeader() > _members[defaulted[^1]].Key;
            }

            Span<bool> isSent = stackalloc bool[_members.Length];
            for (var left = reader.ReadMapHeader(); left > 0; left--)
            {
                if (ReadName(ref reader) is >= 0 and var index)
                {
                    isSent[index] = true;
                }

                reader.Skip();
            }

            foreach (var index in defaulted)
            {
                if (!isSent[index])
                {
                    return false;
                }
            }

            return true;
        }

        private int FindKey(int key) => Array.FindIndex(_members, m => m.Key == key);

        /// <summary>Returns the index of the member; -1 for an unknown one.</summary>
        private int ReadName(ref MessagePackReader reader)
        {
            var text = reader.ReadStringSequence() ?? default;
            var name = text.IsSingleSegment ? text.FirstSpan : text.ToArray();
            for (var i = 0; i < _members.Length; i++)
            {
                if (_members[i].HasName(name))
                {
                    return i;
                }
            }

            return -1;
        }
    }
}
