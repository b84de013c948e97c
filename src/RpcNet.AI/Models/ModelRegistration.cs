using System.Globalization;
using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Hosting;
using RpcNet.Input;

namespace RpcNet.AI.Models;

/// <summary>What a process serves, gathered while its services are registered. The cluster learns it from the member's tags.</summary>
internal sealed partial class ModelRegistration
{
    /// <summary>The tag with the names of the models, separated by commas.</summary>
    public const string ModelTag = "model";

    /// <summary>The tag with the number of answers that the member generates at once.</summary>
    private const string CapacityTag = "capacity";

    private readonly List<string> _names = [];
    private readonly HashSet<(string? Server, Type Contract)> _services = [];
    private int _capacity;

    /// <summary>Returns the registration of these services. The first call creates it.</summary>
    public static ModelRegistration Of(IServiceCollection services)
    {
        if (services.FirstOrDefault(static d => d.ServiceType == typeof(ModelRegistration))?.ImplementationInstance is ModelRegistration existing)
        {
            return existing;
        }

        var registration = new ModelRegistration();
        services.AddSingleton(registration);
        services.Configure<RpcNetOptions>(options =>
        {
            registration.Tag(options.Cluster.Tags, hasCapacity: true);

            // Members refuse an agent that claims a capacity, unless they allow it.
            registration.Tag(options.Agent.Tags, hasCapacity: false);
        });
        return registration;
    }

    /// <summary>Returns the model that a target such as "cluster:model=small" asks for, or null.</summary>
    public static string? ModelOf(string? target) =>
        target is not null && TargetedModel().Match(target) is { Success: true } match ? match.Groups["name"].Value : null;

    /// <exception cref="ArgumentException">The name can't be a tag, or is taken.</exception>
    public void Add(string name, int? capacity)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        if (name.AsSpan().ContainsAny(",\""))
        {
            throw new ArgumentException($"The model's name '{name}' has a comma or a quote, which a tag of the cluster can't have.", nameof(name));
        }

        if (_names.Contains(name))
        {
            throw new ArgumentException($"There's a model '{name}' already. Give each model of a process its own name.", nameof(name));
        }

        _names.Add(name);
        _capacity += capacity ?? 0;
    }

    /// <summary>Whether the server doesn't have the contract yet.</summary>
    public bool AddService(string? server, Type contract) => _services.Add((server, contract));

    private void Tag(IDictionary<string, string> tags, bool hasCapacity)
    {
        var configured = TagText.Find(tags, ModelTag)?.Split(',', StringSplitOptions.TrimEntries) ?? [];
        tags[ModelTag] = string.Join(',', configured.Union(_names));
        if (hasCapacity && _capacity > 0 && TagText.Find(tags, CapacityTag) is null)
        {
            tags.Add(CapacityTag, _capacity.ToString(CultureInfo.InvariantCulture));
        }
    }

    [GeneratedRegex("""([:?,\s"']|//)(?i:model)\s*==?\s*("(?<name>[^"]+)"|['“‘](?<name>[^'”’]+)['”’]|(?<name>[^\s,()!="'&;]+))""")]
    private static partial Regex TargetedModel();
}
