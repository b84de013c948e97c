using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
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

    public void Configure(RpcNetOptions options)
    {
        if (_section is not null)
        {
            ConfigurationInspector.Inspect(_section).Sound.Bind(options);
        }

        foreach (var (name, server) in registration.Servers)
        {
            if (!options.Servers.TryGetValue(name, out var named))
            {
                options.Servers[name] = named = new RpcNetNamedServerOptions();
            }

            if (server.Section is not null)
            {
                InspectServer(server.Section).Sound.Bind(named);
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

    public ValidateOptionsResult Validate(string? name, RpcNetOptions options)
    {
        var complaints = _section is null ? [] : ConfigurationInspector.Inspect(_section).Complaints;
        var ofServers = registration.Servers.Values.Where(static s => s.Section is not null).SelectMany(static s => InspectServer(s.Section!).Complaints);
        return Result(MisplacedSecrets.Check(
            options, OptionsModel.Root, SectionPath, [.. complaints, .. ofServers, .. RpcNetOptionsRules.Check(options, registration, SectionPath)]));
    }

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

    private static ConfigurationInspector InspectServer(IConfiguration section) =>
        ConfigurationInspector.Inspect(section, OptionsModel.Root.Find(nameof(RpcNetOptions.Servers))!.Element!);

    private static ValidateOptionsResult Result(IReadOnlyCollection<string> complaints) =>
        complaints.Count == 0 ? ValidateOptionsResult.Success : ValidateOptionsResult.Fail(complaints);
}
