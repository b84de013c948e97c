using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Hosting.Reload;
using RpcNet.Hosting.Tests.Support;
using RpcNet.Server;
using RpcNet.Testing;

namespace RpcNet.Hosting.Tests.Hosts;

/// <summary>Settings that change behind a symbolic link. All versions of a file have the same length and time.</summary>
public sealed class ConfigMapTests : IDisposable
{
    private const int Refused = 2024;

    private readonly TempFolder _folder = new();
    private readonly LogCollector _log = new();
    private readonly FakeTimeProvider _time = new(TimeProvider.System.GetUtcNow());
    private readonly ConfigurationManager _separate = new();
    private readonly ConfigMapMount _mount;

    public ConfigMapTests() => _mount = new ConfigMapMount(_folder.File("config"), "settings.json");

    public void Dispose()
    {
        _separate.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData("mounted file")]
    [InlineData("link to the file")]
    [InlineData("link to the folder")]
    [InlineData("section")]
    [InlineData("chained")]
    [InlineData("separate")]
    public async Task Limit_SwappedRepeatedly_Applies(string layout)
    {
        _mount.Swap(Limit(1));
        await using var host = await StartAsync(builder => Arrange(builder, layout));

        foreach (var limit in (int[])[2, 3, 1])
        {
            _mount.Swap(Limit(limit));
            await PassTimeAsync(() => LimitOf(host) == limit);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task KeyPerFile_SwappedRepeatedly_Applies(bool isChained)
    {
        var keys = new ConfigMapMount(_folder.File("keys"), "RpcNet__Server__MaxConcurrentCalls");
        keys.Swap("1");
        await using var host = await StartAsync(builder =>
        {
            (isChained ? _separate : builder.Configuration).AddKeyPerFile(keys.Folder, optional: false, reloadOnChange: true);
            builder.Configuration.AddConfiguration(_separate);
        });

        foreach (var limit in (int[])[2, 3, 1])
        {
            keys.Swap($"{limit}");
            await PassTimeAsync(() => LimitOf(host) == limit);
        }
    }

    /// <summary>Host.CreateDefaultBuilder makes such a configuration, which doesn't list its sources.</summary>
    [Fact]
    public async Task KeyPerFile_OfABuiltConfiguration_Applies()
    {
        var keys = new ConfigMapMount(_folder.File("keys"), "RpcNet__Server__MaxConcurrentCalls");
        keys.Swap("1");
        using var built = (ConfigurationRoot)new ConfigurationBuilder().AddKeyPerFile(keys.Folder, optional: false, reloadOnChange: true).Build();
        await using var host = await StartAsync(builder => builder.Configuration.AddConfiguration(built));

        keys.Swap("2");

        await PassTimeAsync(() => LimitOf(host) == 2);
    }

    [Theory]
    [InlineData("{ broken")]
    [InlineData(null)]
    public async Task File_BrokenInBetween_IsReportedOnceAndKeepsTheLimit(string? text)
    {
        _mount.Swap(Limit(1));
        await using var host = await StartAsync(builder => Add(builder.Configuration, _mount.FilePath));

        _mount.Swap(text);
        await PassTimeAsync(() => _log.Has(Refused));
        Assert.Equal(1, LimitOf(host));

        _mount.Swap(Limit(2));
        await PassTimeAsync(() => LimitOf(host) == 2);
        Assert.Contains("settings.json", Assert.Single(_log.Entries, static e => e.Id.Id == Refused).Text);
    }

    [Fact]
    public async Task File_SwappedBeforeTheHostStarts_Applies()
    {
        _mount.Swap(Limit(1));
        await using var host = await StartAsync(builder =>
        {
            Add(builder.Configuration, _mount.FilePath);
            builder.Services.AddRpcNet();
            _mount.Swap(Limit(2));
            File.SetLastWriteTimeUtc(File.ResolveLinkTarget(_mount.FilePath, returnFinalTarget: true)!.FullName, DateTime.UtcNow);
        });

        await PassTimeAsync(() => LimitOf(host) == 2);
    }

    [Fact]
    public async Task Sources_UnchangedOrWithoutReloadOnChange_AreNotReloaded()
    {
        var file = new ConfigMapMount(_folder.File("file"), "file.json");
        var keys = new ConfigMapMount(_folder.File("keys"), "Key");
        var unchanged = new ConfigMapMount(_folder.File("unchanged"), "unchanged.json");
        Array.ForEach([file, keys, unchanged, _mount], static mount => mount.Swap(Limit(1)));
        unchanged.Swap(Limit(1), writtenAt: DateTime.UtcNow.AddHours(1));
        _separate.AddJsonFile(file.FilePath).AddKeyPerFile(keys.Folder);
        Add(_separate, unchanged.FilePath);
        var reload = ((IConfiguration)_separate).GetReloadToken();
        await using var host = await StartAsync(b => Add(b.Configuration.AddConfiguration(_separate), _mount.FilePath));

        // The watcher comes to the last source after the others.
        Array.ForEach([file, keys, _mount], static mount => mount.Swap(Limit(2)));
        await PassTimeAsync(() => LimitOf(host) == 2);

        Assert.False(reload.HasChanged);
    }

    [Fact]
    public async Task File_WithoutASettingOfRpcNet_IsReloaded()
    {
        _mount.Swap("""{ "Color": "red" }""");
        await using var host = await StartAsync(builder => Add(builder.Configuration, _mount.FilePath));

        _mount.Swap("""{ "Color": "tan" }""");

        await PassTimeAsync(() => host.Services.GetRequiredService<IConfiguration>()["Color"] == "tan");
    }

    [Theory]
    [InlineData("""{ "RpcNet": { "Server": { "MaxConcurrentCalls": 2 } } }""")]
    [InlineData("""{ "rpcnet:server:maxConcurrentCalls": 2 }""")]
    public async Task Section_AddedAndRemoved_Applies(string text)
    {
        _mount.Swap("{}");
        await using var host = await StartAsync(builder => Add(builder.Configuration, _mount.FilePath));
        var initial = LimitOf(host);

        _mount.Swap(text);
        await PassTimeAsync(() => LimitOf(host) == 2);
        _mount.Swap("{}");
        await PassTimeAsync(() => LimitOf(host) == initial);
    }

    [Fact]
    public async Task Folder_LinkedToTheNextRelease_IsNotReloaded()
    {
        _mount.Swap(Limit(1));
        foreach (var release in (string[])["one", "two"])
        {
            var text = $$"""{ "Release": "{{release}}", "RpcNet:Server:MaxConcurrentCalls": 5 }""";
            File.WriteAllText($"{Directory.CreateDirectory(_folder.File(release))}/app.json", text);
        }

        var current = Directory.CreateSymbolicLink(_folder.File("current"), "one");
        Add(_separate, $"{current.FullName}/app.json");
        await using var host = await StartAsync(b => Add(b.Configuration.AddConfiguration(_separate), _mount.FilePath));

        current.Delete();
        Directory.CreateSymbolicLink(current.FullName, "two");
        _mount.Swap(Limit(2));
        await PassTimeAsync(() => LimitOf(host) == 2);

        Assert.Equal("one", _separate["Release"]);
    }

    private static string Limit(int calls) => $$"""{ "RpcNet": { "Server": { "MaxConcurrentCalls": {{calls}} } } }""";

    private static int LimitOf(RpcTestHost host) => host.Services.GetRequiredService<RpcServer>().Gate.MaxConcurrentCalls;

    private static void Add(IConfigurationBuilder configuration, string path) =>
        configuration.AddJsonFile(path, optional: false, reloadOnChange: true);

    private void Arrange(HostApplicationBuilder builder, string layout)
    {
        var application = Directory.CreateDirectory(_folder.File("app")).FullName;
        switch (layout)
        {
            case "link to the file":
                Add(builder.Configuration, File.CreateSymbolicLink($"{application}/appsettings.json", _mount.FilePath).FullName);
                break;
            case "link to the folder":
                Directory.CreateSymbolicLink($"{application}/current", $"{_mount.Folder}/..data");
                Add(builder.Configuration, $"{application}/current/settings.json");
                break;
            case "section":
                Add(builder.Configuration, _mount.FilePath);
                builder.Services.AddRpcNet(builder.Configuration.GetSection("RpcNet"));
                break;
            case "chained":
                Add(_separate, _mount.FilePath);
                builder.Configuration.AddConfiguration(_separate);
                break;
            case "separate":
                Add(_separate, _mount.FilePath);
                _separate.AddInMemoryCollection([new("RpcNet:Listen:Address", "127.0.0.1:0")]);
                builder.Services.AddRpcNet(_separate);
                break;
            default:
                Add(builder.Configuration, _mount.FilePath);
                break;
        }
    }

    private Task<RpcTestHost> StartAsync(Action<HostApplicationBuilder> configure) => RpcTestHost.StartAsync(
        builder =>
        {
            builder.Logging.AddProvider(_log);
            configure(builder);
            builder.Services.AddRpcNet().AddService<IGreeter, GatedGreeter>();
        },
        new RpcTestHostOptions { Time = _time },
        TestContext.Current.CancellationToken);

    private Task PassTimeAsync(Func<bool> condition) => Eventually.True(() =>
    {
        _time.Advance(LinkWatcher.Interval);
        return condition();
    });
}
