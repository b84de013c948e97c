using System.Buffers;
using System.Reflection;
using Microsoft.CodeAnalysis;
using Nerdbank.MessagePack;
using RpcNet.Generators.Baseline;
using RpcNet.Serialization;

namespace RpcNet.Generators.Tests.Baseline;

public sealed class VerdictTests
{
    private static readonly Lazy<ContractBaseline> s_old = new(() => BaselineReader.Read(BaselineProject.Write(Changes.Compile(isNew: false))));
    private static readonly Lazy<ContractBaseline> s_new = new(() => GeneratedBaseline.ReadOrBuild(Changes.Compile(isNew: true), CancellationToken.None));

    [Fact]
    [Tier(Tier.CI)]
    public void Change_Compared_HasItsVerdict() => Assert.All(Changes.All, static (change, i) =>
    {
        var reports = ServiceComparer.Compare(s_old.Value, s_new.Value, $"s{i}").ConvertAll(static c => (c.Kind == ChangeKind.Safe ? "+" : "!") + c.Text);
        Assert.Contains($"s{i}", s_new.Value.Services.Keys);
        Assert.StartsWith(change.Verdict, reports.FirstOrDefault() ?? "", StringComparison.Ordinal);
        Assert.Equal((change.Verdict.Length > 0, change.Breaks), (reports.Count > 0, reports.Exists(static r => r[0] == '!')));
    });

    [Fact]
    public void Change_Accepted_IsSilent()
    {
        var text = BaselineJson.Write(s_new.Value);
        var accepted = BaselineReader.Read(text);
        Assert.Equal(text, BaselineJson.Write(accepted));
        Assert.Empty(accepted.Services.Keys.SelectMany(service => ServiceComparer.Compare(accepted, s_new.Value, service)));
    }

    [Fact]
    [Tier(Tier.Nightly)]
    public void Value_SentBetweenVersions_ArrivesExactlyIfTheChangeIsAccepted()
    {
        Assembly[] versions = [Load(isNew: false), Load(isNew: true)];
        var sparse = new MessagePackRpcSerializer(new MessagePackSerializer { SerializeDefaultValues = SerializeDefaultValuesPolicy.Required });
        Assert.All(Changes.All.Index().Where(static c => c.Item.Value is not null), change =>
        {
            // The default serializer sends optional members too.
            var sender = change.Item.Verdict.Contains("optional", StringComparison.Ordinal) ? sparse : MessagePackRpcSerializer.Default;
            var samples = Array.ConvertAll(versions, v => v.GetType($"N{change.Index}.Sample")!.GetProperty("Value")!);
            Assert.Equal(!change.Item.Breaks, Send(samples[0], samples[1]) && Send(samples[1], samples[0]));

            bool Send(PropertyInfo from, PropertyInfo to) => (bool)typeof(VerdictTests).GetMethod(nameof(Arrives), BindingFlags.NonPublic | BindingFlags.Static)!
                .MakeGenericMethod(from.PropertyType, to.PropertyType).Invoke(null, [sender, from.GetValue(null), to.GetValue(null)])!;
        });
    }

    private static bool Arrives<TFrom, TTo>(IRpcSerializer sender, TFrom value, TTo expected)
    {
        var receiver = MessagePackRpcSerializer.Default;
        var (sent, wanted) = (Write(sender, value), Write(receiver, expected));
        var received = default(TTo);
        return Record.Exception(() => received = receiver.Deserialize<TTo>(ref sent)) is null && Write(receiver, received).Span.SequenceEqual(wanted.Span);
    }

    private static ReadOnlyMemory<byte> Write<T>(IRpcSerializer serializer, T value)
    {
        var writer = new ArrayBufferWriter<byte>();
        serializer.Serialize(writer, value);
        return writer.WrittenMemory;
    }

    private static Assembly Load(bool isNew)
    {
        var source = Changes.Compile(isNew, withValues: true).WithAssemblyName(isNew ? "NewContracts" : "OldContracts");
        using var image = new MemoryStream();
        var result = new BaselineProject(text: null).Generate(source.WithOptions(source.Options.WithGeneralDiagnosticOption(ReportDiagnostic.Suppress))).Emit(image);
        Assert.True(result.Success, string.Join('\n', result.Diagnostics.Where(static d => d.Severity == DiagnosticSeverity.Error)));
        return Assembly.Load(image.ToArray());
    }
}
