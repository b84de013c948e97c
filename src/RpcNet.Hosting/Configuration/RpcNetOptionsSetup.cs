using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace RpcNet.Hosting.Configuration;

/// <summary>Binds the options to the configuration and validates them, server's and clients' alike.</summary>
internal sealed class RpcNetOptionsSetup(RpcNetRegistration registration, IServiceProvider services) :
    IConfigureOptions<RpcNetOptions>,
    IValidateOptions<RpcNetOptions>,
    IConfigureNamedOptions<RpcClientOptions>,
    IValidateOptions<RpcClientOptions>
{
    private readonly IConfiguration? _section = registration.ResolveSection(services);

    /// <summary>The path of the section that is bound, for messages.</summary>
    public string SectionPath => (_section as IConfigurationSection)?.Path ?? RpcNetOptions.SectionName;

    /// <summary>Where the values come from.</summary>
    public SettingOrigins Origins { get; } = new(registration.Section as IConfigurationRoot ?? services.GetService<IConfiguration>());

    /// <summary>Logs the keys that are empty, and the values that may not mean what was intended.</summary>
    public void LogWarnings(ILogger logger, RpcNetOptions options)
    {
        var all = InspectAll().ToList();
        if (all.SelectMany(static inspected => inspected.Unset).ToList() is [_, ..] unset)
        {
            HostingLog.SettingsUnset(logger, string.Join(", ", unset));
        }

        foreach (var warning in all.SelectMany(static inspected => inspected.Warnings))
        {
            HostingLog.SettingAmbiguous(logger, Origins.Explain(warning));
        }

        var available = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;
        if (options.MemoryBudgetBytes > available)
        {
            var warning = $"{SectionPath}:MemoryBudgetBytes is {options.MemoryBudgetBytes}, but this process can use only {available} bytes, "
                + "so the budget can't protect it. Lower the value, or remove it.";
            HostingLog.SettingAmbiguous(logger, Origins.Explain(warning));
        }
    }

    public void Configure(RpcNetOptions options)
    {
        if (_section is not null)
        {
            ConfigurationInspector.Inspect(_section, origins: Origins).Sound.Bind(options);
            options.Cluster.ConfiguredTags = [.. options.Cluster.Tags.Keys];
        }

        foreach (var (name, server) in registration.Servers)
        {
            if (!options.Servers.TryGetValue(name, out var named))
            {
                options.Servers[name] = named = new RpcNetNamedServerOptions();
            }

            if (server.Section is not null)
            {
                InspectServer(server).Sound.Bind(named);
            }

            server.Configure.ForEach(configure => configure(named));
        }
    }

    public void Configure(string? name, RpcClientOptions options)
    {
        if (name is not null && CreateProcessOptions().Clients.TryGetValue(name, out var configured))
        {
            options.CopyFrom(configured);
        }
    }

    public void Configure(RpcClientOptions options) => Configure(Options.DefaultName, options);

    public ValidateOptionsResult Validate(string? name, RpcNetOptions options) => Result(MisplacedSecrets.Check(
        options,
        OptionsModel.Root,
        SectionPath,
        [.. InspectAll().SelectMany(static inspected => inspected.Complaints), .. RpcNetOptionsRules.Check(options, registration, SectionPath)]));

    public ValidateOptionsResult Validate(string? name, RpcClientOptions options) =>
        Result(RpcNetOptionsRules.Check(options, name ?? Options.DefaultName, registration, SectionPath,
            services.GetServices<IRpcTargetProvider>().Select(static p => p.Scheme)));

    /// <summary>
    /// The process's options as configuration and code set them, of which clients take their part. Not validated: what is wrong is
    /// told where the process's own are made.
    /// </summary>
    private RpcNetOptions CreateProcessOptions()
    {
        var options = new RpcNetOptions();
        foreach (var setup in services.GetServices<IConfigureOptions<RpcNetOptions>>())
        {
            setup.Configure(options);
        }

        foreach (var setup in services.GetServices<IPostConfigureOptions<RpcNetOptions>>())
        {
            setup.PostConfigure(Options.DefaultName, options);
        }

        return options;
    }

    private IEnumerable<ConfigurationInspector> InspectAll()
    {
        var servers = registration.Servers.Values.Where(static s => s.Section is not null).Select(InspectServer);
        return _section is null ? servers : servers.Prepend(ConfigurationInspector.Inspect(_section, origins: Origins));
    }

    private static ConfigurationInspector InspectServer(ServerRegistration server) =>
        ConfigurationInspector.Inspect(server.Section!, OptionsModel.Root.Find(nameof(RpcNetOptions.Servers))!.Element!);

    private static ValidateOptionsResult Result(IReadOnlyCollection<string> complaints) =>
        complaints.Count == 0 || InspectedHost.IsCurrent ? ValidateOptionsResult.Success : ValidateOptionsResult.Fail(complaints);
}
