using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet;
using RpcNet.Cluster;
using RpcNet.Cluster.Leases;
using RpcNet.Cluster.Links;
using RpcNet.Cluster.Topics;
using RpcNet.Hosting;
using RpcNet.Hosting.Admin;
using RpcNet.Hosting.Configuration;
using RpcNet.Hosting.Singletons;
using RpcNet.Serialization;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Runs a job on one member of a cluster, and sends messages to all members.</summary>
public static class RpcNetCoordinationExtensions
{
    /// <summary>
    /// Runs a hosted service on one of the members that make this call, for as long as that member holds a lease. Each run has a new instance and
    /// scope, and can inject its <see cref="ClusterLease"/>. The target <c>cluster:singleton=Name</c> reaches the holder.
    /// </summary>
    /// <remarks>
    /// Outside Development, the host starts only with an <see cref="ILeaseStore"/> or <see cref="ClusterOptions.StaticQuorum"/>.
    /// See docs/run-a-cluster/singletons.md.
    /// </remarks>
    /// <typeparam name="TJob">The job, usually a <see cref="BackgroundService"/>. Don't also add it with AddHostedService.</typeparam>
    /// <param name="builder">The builder that AddRpcNet returned. This also calls AddCluster.</param>
    /// <param name="configure">Sets the name and the lease's duration.</param>
    /// <returns>The builder.</returns>
    /// <exception cref="ArgumentException">An option is out of its range, or another job has the name.</exception>
    /// <exception cref="InvalidOperationException">The builder is that of a named server.</exception>
    public static IRpcNetBuilder AddClusterSingleton<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TJob>(
        this IRpcNetBuilder builder, Action<ClusterSingletonOptions>? configure = null)
        where TJob : class, IHostedService
    {
        _ = RpcNetBuilder.ProcessOf(builder, nameof(AddClusterSingleton));
        var options = new ClusterSingletonOptions();
        configure?.Invoke(options);
        if (options.LeaseDuration is not { TotalSeconds: >= 5 and <= 3600 } || options.LeaseDuration.Ticks % TimeSpan.TicksPerSecond != 0)
        {
            throw new ArgumentException($"LeaseDuration = {options.LeaseDuration}: must be whole seconds from 00:00:05 to 01:00:00.", nameof(configure));
        }

        var job = new SingletonRegistration(typeof(TJob), CheckName(options.Name, typeof(TJob), nameof(configure)), options.LeaseDuration)
        {
            Origin = SharedName.FindOrigin(options.Name, typeof(TJob)),
            IsSharedByClusters = options.IsSharedByClusters,
        };
        if (Find<SingletonRegistration>(builder).FirstOrDefault(j => j.Name.Equals(job.Name, StringComparison.OrdinalIgnoreCase)) is { } other)
        {
            return other with { Origin = job.Origin } == job ? builder
                : throw new ArgumentException($"The singleton {other.Name} was added before, with {other.Type}. Give one of them another Name.", nameof(configure));
        }

        builder.Services.AddSingleton(job);
        builder.Services.TryAddScoped<TJob>();
        builder.Services.TryAddScoped<LeaseOfScope>();
        builder.Services.TryAddScoped(static p => p.GetRequiredService<LeaseOfScope>().Lease);
        return builder.AddCluster();
    }

    /// <summary>Lets services inject an <see cref="IClusterTopic{T}"/>. Members that publish and members that subscribe both make this call.</summary>
    /// <typeparam name="T">The message. RpcNet generates its serialization in the project that makes this call.</typeparam>
    /// <param name="builder">The builder that AddRpcNet returned. This also calls AddCluster.</param>
    /// <param name="name">
    /// The topic's name on the wire: 1 … 63 ASCII letters, digits, dots, hyphens and underscores. Null takes the type's name without its namespace.
    /// Messages of another type that gets the same name in this way arrive as gaps.
    /// </param>
    /// <returns>The builder.</returns>
    /// <exception cref="ArgumentException">The name is invalid or that of another type, or the type has another name already.</exception>
    /// <exception cref="InvalidOperationException">The builder is that of a named server, or no code was generated for the type.</exception>
    public static IRpcNetBuilder AddClusterTopic<T>(this IRpcNetBuilder builder, string? name = null)
        where T : notnull
    {
        _ = RpcNetBuilder.ProcessOf(builder, nameof(AddClusterTopic));
        var topic = new TopicRegistration(typeof(T), CheckName(name, typeof(T), nameof(name)), SharedName.FindOrigin(name, typeof(T)));
        if (Find<TopicRegistration>(builder).FirstOrDefault(t => t.Name == topic.Name || t.Type == topic.Type) is { } other)
        {
            return other with { Origin = topic.Origin } == topic ? builder
                : throw new ArgumentException($"The topic {other.Name} was added before, for {other.Type}. Each topic needs its own name and type.", nameof(name));
        }

        if (!MessagePackRpcSerializer.HasCodeFor<T>())
        {
            throw new InvalidOperationException(
                $"The topic {topic.Name} has no code to write and read {typeof(T)}. RpcNet generates it where C# calls AddClusterTopic with the type itself, "
                + "and not with a type parameter. Make that call, and follow the build's warnings.");
        }

        builder.Services.AddSingleton(topic);
        builder.Services.TryAddSingleton<IClusterTopic<T>>(p => new ClusterTopic<T>(
            topic.Name, p.GetRequiredService<MemberLinks>(), p.GetRequiredService<TopicServer>(), p.GetRequiredService<ILoggerFactory>()));
        return builder.AddCluster();
    }

    /// <summary>Adds what every member needs to answer the others.</summary>
    internal static void AddParts(IServiceCollection services)
    {
        services.AddSingleton(static p => new MemberLinks(p.GetRequiredService<ClusterNode>(), p.GetClock()));
        services.AddSingleton(static p => new LeaseVoters(p.GetRequiredService<MemberLinks>()));
        services.AddSingleton(static p => new TopicServer(
            p.GetRequiredService<MemberLinks>(),
            p.GetServices<TopicRegistration>().Select(static t => new TopicName(t.Name, t.Origin)),
            p.GetRequiredService<ILoggerFactory>()));
        services.AddSingleton(p => p.GetServices<SingletonRegistration>().FirstOrDefault(job => services.Any(d => IsHosted(d, job.Type))) is { } twice
            ? throw new RpcNetStartupException($"{twice.Type} is a singleton of the cluster, but AddHostedService would also run it on every member. Remove that call.")
            : new HostedSingletons(
                p,
                p.GetRequiredService<RpcNetSettings>().Options.Cluster,
                static member => MemberConditions.IsDraining(member.Tags)));
    }

    private static bool IsHosted(ServiceDescriptor service, Type type) => service.ServiceType == typeof(IHostedService) && !service.IsKeyedService
        && (service.ImplementationType ?? service.ImplementationInstance?.GetType() ?? service.ImplementationFactory?.Method.ReturnType) == type;

    private static IEnumerable<T> Find<T>(IRpcNetBuilder builder) =>
        builder.Services.Where(static d => d.ServiceType == typeof(T)).Select(static d => (T)d.ImplementationInstance!);

    private static string CheckName(string? given, Type type, string parameter) => SharedName.IsValid(given ?? type.Name)
        ? given ?? type.Name
        : throw new ArgumentException(
            $"The name '{RpcText.ToPrintable(given ?? type.Name)}' of {type} {SharedName.Rule}. Set such a name.", parameter);

    private sealed record TopicRegistration(Type Type, string Name, string? Origin);
}
