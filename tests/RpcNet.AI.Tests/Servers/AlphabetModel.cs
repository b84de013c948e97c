using System.Text;

namespace RpcNet.AI.Tests.Servers;

/// <summary>
/// Writes a model for llama.cpp and Ollama, in the GGUF format. It says three random characters and then A to Z. Each byte is a token, and depends only on
/// the one before it.
/// </summary>
internal static class AlphabetModel
{
    public const string Pattern = "[a-h][i-p][0-9]ABCDEFGHIJKLMNOPQRSTUVWXYZ";

    private const int EndToken = 2;
    private const int FirstByte = 3;
    private const int Tokens = FirstByte + 256;
    private const int Width = 320;
    private const int Hidden = 32;

    public static void Write(string path)
    {
        // Each token has a dimension of its own, and the only layer adds nothing. So the output matrix is the table of what follows what.
        var (embeddings, output, ones) = (new float[Tokens * Width], new float[Tokens * Width], Enumerable.Repeat(1f, Width).ToArray());
        for (var token = 0; token < Tokens; token++)
        {
            embeddings[(token * Width) + token] = 1;
            foreach (var (next, score) in Successors((char)Math.Max(0, token - FirstByte)))
            {
                output[(next * Width) + token] = score;
            }
        }

        (string Name, long[] Shape, float[]? Values)[] tensors =
        [
            ("token_embd", [Width, Tokens], embeddings),
            ("output", [Width, Tokens], output),
            .. new[] { "output_norm", "blk.0.attn_norm", "blk.0.ffn_norm" }.Select(name => (name, new long[] { Width }, (float[]?)ones)),
            .. new[] { "q", "k", "v", "output" }.Select(static name => ($"blk.0.attn_{name}", new long[] { Width, Width }, (float[]?)null)),
            ("blk.0.ffn_gate", [Width, Hidden], null),
            ("blk.0.ffn_up", [Width, Hidden], null),
            ("blk.0.ffn_down", [Hidden, Width], null),
        ];
        Dictionary<string, object> settings = new()
        {
            ["general.architecture"] = "llama",
            ["llama.context_length"] = 512u,
            ["llama.embedding_length"] = (uint)Width,
            ["llama.block_count"] = 1u,
            ["llama.feed_forward_length"] = (uint)Hidden,
            ["llama.attention.head_count"] = 5u,
            ["llama.attention.layer_norm_rms_epsilon"] = 1e-5f,
            ["tokenizer.ggml.model"] = "llama",
            ["tokenizer.ggml.tokens"] = (object[])["<unk>", "<s>", "</s>", .. Enumerable.Range(0, 256).Select(static b => $"<0x{b:X2}>")],
            ["tokenizer.ggml.token_type"] = (object[])[2, 3, 3, .. Enumerable.Repeat(6, 256)],
            ["tokenizer.ggml.add_space_prefix"] = false,
            ["tokenizer.chat_template"] = "{% for m in messages %}{{ m.role }}>{{ m.content }}\n{% endfor %}{% if add_generation_prompt %}assistant>{% endif %}",
        };

        using var file = new BinaryWriter(File.Create(path));
        file.Write("GGUF"u8);
        Write(file, 3u, (long)tensors.Length, (long)settings.Count);
        foreach (var (key, value) in settings)
        {
            Write(file, key, TypeOf(value), value);
        }

        var offset = 0L;
        foreach (var (name, shape, _) in tensors)
        {
            Write(file, [$"{name}.weight", shape.Length, .. shape, 0, offset]);
            offset += Count(shape) * sizeof(float);
        }

        file.Write(new byte[-file.BaseStream.Position & 31]);
        foreach (var (_, shape, values) in tensors)
        {
            Array.ForEach(values ?? new float[Count(shape)], file.Write);
        }

        static long Count(long[] shape) => shape.Aggregate(static (a, b) => a * b);
    }

    /// <summary>If a JSON grammar forbids the best successor, the next ones close the string and the object.</summary>
    private static IEnumerable<(int Token, float Score)> Successors(char last)
    {
        var best = last switch
        {
            '>' => "abcdefgh",
            >= 'a' and <= 'h' => "ijklmnop",
            >= 'i' and <= 'p' => "0123456789",
            >= 'A' and < 'Z' => $"{(char)(last + 1)}",
            'Z' => "",
            _ => "A",
        };
        return "\"}:{".Select(static (c, i) => (FirstByte + c, 2 - (i * 0.5f)))
            .Concat(best.Length == 0 ? [(EndToken, 4f)] : best.Select(static (c, i) => (FirstByte + c, 4 - (i * 0.001f))));
    }

    private static int TypeOf(object value) => value switch { uint => 4, int => 5, float => 6, bool => 7, string => 8, _ => 9 };

    private static void Write(BinaryWriter file, params object[] values)
    {
        foreach (var value in values)
        {
            if (value is object[] items)
            {
                Write(file, [TypeOf(items[0]), (long)items.Length, .. items]);
                continue;
            }

            file.Write(value switch
            {
                string text => [.. BitConverter.GetBytes((long)Encoding.UTF8.GetByteCount(text)), .. Encoding.UTF8.GetBytes(text)],
                uint number => BitConverter.GetBytes(number),
                int number => BitConverter.GetBytes(number),
                long number => BitConverter.GetBytes(number),
                float number => BitConverter.GetBytes(number),
                _ => BitConverter.GetBytes((bool)value),
            });
        }
    }
}
