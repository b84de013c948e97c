using System.Net.Sockets;
using System.Numerics;
using System.Text.Json;
using System.Text.Json.Serialization;
using RpcNet.Generators.Tests.Messages;

namespace AspNetCore.Tests.GrpcAndHttp.Conversion;

/// <summary>Random values of random types. RPCNET_JSON_SEED chooses others.</summary>
[Tier(Tier.CI)]
public sealed class GeneratedTypeTests(GeneratedTypes generated, ITestOutputHelper output) : IClassFixture<GeneratedTypes>
{
    private const int Rounds = 3;
    private const int MemberCannotBeSet = 6006;

    private static readonly JsonSerializerOptions Reference = new(JsonSerializerDefaults.Web)
    {
        IncludeFields = true,
        NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals,
        Converters = { new JsonStringEnumConverter(), new AsText<BigInteger>(), new AsText<System.Text.Rune>() },
    };

    [Fact]
    public Task Door_WithWhatItHasWritten_CreatesTheSameValue_OrReportsWhatCannotBeSet()
    {
        HashSet<string> guarded = [];
        return ForEachAsync(async name =>
        {
            if (guarded.Contains(name) || await MakeAsync(name) is not { } json || HasReplacement(json))
            {
                return false;
            }

            var sent = StateOfLast();
            generated.Site.Log.Clear();
            var answer = await ShelfFixture.PostAsync(generated.Site, $"Take{name}", $$"""{"value":{{json}}}""", "generated");
            if (generated.Site.Log.Has(MemberCannotBeSet))
            {
                // The warning comes only once for each member.
                return guarded.Add(name);
            }

            Assert.True(answer.Status == 204, $"{json}: {answer.Body}");

            // A request is input, so a constructor that hashes its argument does so again. ConstructionTests has these types.
            if (generated.Generator.Transforming.Contains(name))
            {
                return false;
            }

            Assert.Equal(sent, StateOfLast());
            return true;
        });
    }

    [Fact]
    public Task Door_WithAnyValue_WritesWhatSystemTextJsonWrites() => ForEachAsync(async name =>
    {
        if (await MakeAsync(name) is not { } json || WriteWithReference(generated.Last) is not { } expected)
        {
            return false;
        }

        AssertAgree(expected, JsonElement.Parse(json), "$");
        return true;
    });

    [Fact]
    public Task Tool_WithWhatItHasWritten_CreatesTheSameValue() => ForEachAsync(async name =>
    {
        if (await MakeAsync(name) is null)
        {
            return false;
        }

        var json = await Invoke($"Make{name}", default).SingleAsync();
        if (HasReplacement(json.GetRawText()))
        {
            return false;
        }

        var sent = StateOfLast();
        await Invoke($"Take{name}", JsonElement.Parse($$"""{"value":{{json.GetRawText()}}}""")).ToListAsync();
        Assert.Equal(sent, StateOfLast());
        return true;

        IAsyncEnumerable<JsonElement> Invoke(string method, JsonElement arguments) =>
            generated.Description.Methods.Single(m => m.Name == method).InvokeAsync(generated.Channel, arguments);
    });

    /// <summary>A char that's half of a surrogate pair has no JSON.</summary>
    private static bool HasReplacement(string json) => json.Contains(@"\uFFFD", StringComparison.Ordinal) || json.Contains('\uFFFD');

    private static JsonElement? WriteWithReference(object value)
    {
        try
        {
            return JsonSerializer.SerializeToElement(value, Reference);
        }
        catch (Exception e) when (e is NotSupportedException or InvalidOperationException or ArgumentException or SocketException)
        {
            return null;
        }
    }

    /// <summary>Allows the differences that docs/integrations/http.md lists.</summary>
    private static void AssertAgree(JsonElement expected, JsonElement actual, string path)
    {
        switch (expected.ValueKind, actual.ValueKind)
        {
            case (JsonValueKind.Object, JsonValueKind.Object):
                // Computed members don't travel, and private ones can.
                foreach (var member in actual.EnumerateObject().Where(m => expected.TryGetProperty(m.Name, out _)))
                {
                    AssertAgree(expected.GetProperty(member.Name), member.Value, $"{path}.{member.Name}");
                }

                break;
            case (JsonValueKind.Array, JsonValueKind.Array):
                Assert.Equal((path, expected.GetArrayLength()), (path, actual.GetArrayLength()));
                foreach (var (left, right) in expected.EnumerateArray().Zip(actual.EnumerateArray()))
                {
                    AssertAgree(left, right, $"{path}[]");
                }

                break;
            case (JsonValueKind.Object, JsonValueKind.Array) when expected.TryGetProperty("item1", out var first)
                || expected.TryGetProperty("x", out first):
                AssertAgree(first, actual[0], $"{path}[0]");
                break;
            default:
                var isSame = JsonElement.DeepEquals(expected, actual) || IsOtherSpelling(expected, actual);
                Assert.True(isSame, $"{path}: {expected} isn't {actual}");
                break;
        }
    }

    private static bool IsOtherSpelling(JsonElement expected, JsonElement actual) => (expected.ValueKind, actual.ValueKind) switch
    {
        (JsonValueKind.Number, JsonValueKind.String) => expected.GetRawText() == actual.GetString(),
        (JsonValueKind.Number, JsonValueKind.Number) => (double)(Half)expected.GetDouble() == actual.GetDouble(),
        (JsonValueKind.String, JsonValueKind.String) => $"{expected}.0000000" == actual.GetString(),
        _ => false,
    };

    /// <summary>JSON has only one null, and can't say that an element is undefined.</summary>
    private string StateOfLast() => State.Of(generated.Last).Replace("json null", "null").Replace("undefined", "null");

    /// <summary>Returns null for a type that isn't mapped, because it has a dictionary whose keys are tuples.</summary>
    private async Task<string?> MakeAsync(string name)
    {
        var (status, body) = await ShelfFixture.PostAsync(generated.Site, $"Make{name}", "", "generated");
        Assert.True(status is 200 or 404, body);
        return status == 200 ? body : null;
    }

    /// <param name="test">Returns false if it doesn't apply.</param>
    private async Task ForEachAsync(Func<string, Task<bool>> test)
    {
        var failures = new List<string>();
        var applied = 0;
        foreach (var type in generated.Types)
        {
            var error = await Record.ExceptionAsync(async () =>
            {
                for (var i = 0; i < Rounds; i++)
                {
                    applied += await test(type.Name) ? 1 : 0;
                }
            });
            failures.AddRange(error is null ? [] : [$"{type.Source}=> {error.Message}\n"]);
        }

        output.WriteLine($"{applied} values of {generated.Types.Count} types");
        Assert.True(failures.Count == 0, string.Join("\n", failures));
        Assert.InRange(applied, generated.Types.Count * Rounds / 2, int.MaxValue);
    }

    private sealed class AsText<T> : JsonConverter<T>
        where T : notnull
    {
        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            throw new NotSupportedException();

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.ToString());
    }
}
