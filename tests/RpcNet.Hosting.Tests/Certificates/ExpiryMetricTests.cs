using System.Diagnostics.Metrics;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Hosting.Certificates;
using RpcNet.Hosting.Configuration;
using RpcNet.Hosting.Tests.Support;

namespace RpcNet.Hosting.Tests.Certificates;

public sealed class ExpiryMetricTests
{
    [Fact]
    public async Task TimeToExpiry_CountsDown_AndEndsWithTheHost()
    {
        using var folder = new TempFolder();
        CompanyAuthority.Create().Issue(folder.Path, $"{Guid.NewGuid():N}");
        using var leaf = X509Certificate2.CreateFromPemFile(folder.File("tls.crt"), folder.File("tls.key"));
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        var left = (leaf.NotAfter.ToUniversalTime() - time.GetUtcNow().UtcDateTime).TotalSeconds;
        var options = new RpcNetOptions { Certificates = { Path = "tls.crt", KeyPath = "tls.key" } };
        var settings = new RpcNetSettings(() => options, _ => new(), new RpcNetRegistration { HasServer = true });
        var environment = new HostingEnvironment { EnvironmentName = "Production", ContentRootPath = folder.Path };

        await using (var certificates = new RpcCertificates(settings, environment, time, NullLoggerFactory.Instance))
        {
            await certificates.LoadAsync(serves: true, member: false, TestContext.Current.CancellationToken);
            Assert.Equal(left, Assert.Single(Measure(leaf.Subject)), tolerance: 0.01);
            time.Advance(TimeSpan.FromSeconds(1));
            Assert.Equal(left - 1, Assert.Single(Measure(leaf.Subject)), tolerance: 0.01);
        }

        Assert.Empty(Measure(leaf.Subject));
    }

    private static List<double> Measure(string subject)
    {
        var values = new List<double>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = static (instrument, listener) =>
        {
            if (instrument.Name == "rpcnet.certificate.time_to_expiry")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<double>((_, value, tags, _) =>
        {
            if (tags is [{ Value: "own" }, { Value: string name }] && name == subject)
            {
                values.Add(value);
            }
        });
        listener.Start();
        listener.RecordObservableInstruments();
        return values;
    }
}
