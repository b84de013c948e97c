using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Security.Claims;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace RpcNet.Hosting.Clients;

/// <summary>
/// SignalR's IHubFilter that tells the scope of each hub its user. SignalR's public types are found by name, because a worker may lack
/// ASP.NET Core. There's no such filter where .NET can't generate types.
/// </summary>
[SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives a class from it.")]
[UnconditionalSuppressMessage("AOT", "IL3050", Justification = "Add does nothing where code can't be generated.")]
[UnconditionalSuppressMessage("Trimming", "IL2060", Justification = "SignalR itself uses these types and members.")]
[UnconditionalSuppressMessage("Trimming", "IL2072", Justification = "SignalR itself uses these types and members.")]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "SignalR itself uses these types and members.")]
[UnconditionalSuppressMessage("Trimming", "IL2111", Justification = "It never calls the AddFilter that takes a type.")]
internal class HubScopes : DispatchProxy
{
    private const string SignalR = "Microsoft.AspNetCore.SignalR";
    private const string InSignalR = $", {SignalR}.Core";

    private static readonly PropertyInfo? User = Type.GetType($"{SignalR}.HubCallerContext{InSignalR}")?.GetProperty("User");

    private static readonly (PropertyInfo? Services, PropertyInfo? Caller) Invocation =
        Describe(Type.GetType($"{SignalR}.HubInvocationContext{InSignalR}"));

    private static readonly (PropertyInfo? Services, PropertyInfo? Caller) Lifetime =
        Describe(Type.GetType($"{SignalR}.HubLifetimeContext{InSignalR}"));

    /// <summary>A dynamic assembly also needs a stack trace, to find the assembly that defines it.</summary>
    private static bool HasStackTraces => !AppContext.TryGetSwitch("System.Diagnostics.StackTrace.IsSupported", out var isOn) || isOn;

    /// <summary>Adds the filter to all hubs, once.</summary>
    public static void Add(IServiceCollection services)
    {
        // The AOT compiler removes the proxy only if the feature is checked in the condition itself.
        if (!RuntimeFeature.IsDynamicCodeSupported || !HasStackTraces)
        {
            return;
        }

        var isAdded = services.Any(static entry => entry.ServiceType == typeof(IsAdded));
        if (!isAdded && Type.GetType($"{SignalR}.HubOptions{InSignalR}") is { } options)
        {
            typeof(HubScopes).GetMethod(nameof(AddTo), BindingFlags.NonPublic | BindingFlags.Static)!
                .MakeGenericMethod(options).Invoke(obj: null, [services]);
        }
    }

    /// <summary>Each method of the filter takes a context first, and the next delegate last.</summary>
    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        var context = args![0]!;
        var (services, caller) = Invocation.Services!.DeclaringType!.IsInstanceOfType(context) ? Invocation : Lifetime;
        ScopeOwner.ClaimForHub((IServiceProvider)services!.GetValue(context)!, (ClaimsPrincipal?)User!.GetValue(caller!.GetValue(context)));
        var next = args[^1]!;
        return next.GetType().GetMethod(nameof(Action.Invoke))!.Invoke(next, BindingFlags.DoNotWrapExceptions, null, args[..^1], null);
    }

    private static (PropertyInfo? Services, PropertyInfo? Caller) Describe(
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicProperties)] Type? context) =>
        (context?.GetProperty("ServiceProvider"), context?.GetProperty("Context"));

    private static void AddTo<TOptions>(IServiceCollection services)
        where TOptions : class
    {
        var filterType = Type.GetType($"{SignalR}.IHubFilter{InSignalR}")!;
        var addFilter = Type.GetType($"{SignalR}.HubOptionsExtensions{InSignalR}")!.GetMethod("AddFilter", [typeof(TOptions), filterType])!;

        // Only a program with hubs creates the proxy. That takes time.
        var setup = new ConfigureOptions<TOptions>(
            options => addFilter.Invoke(obj: null, [options, Create(filterType, typeof(HubScopes))]));

        // It must come before the application's filters, which may call too.
        services.AddSingleton<IsAdded>().Insert(0, ServiceDescriptor.Singleton<IConfigureOptions<TOptions>>(setup));
    }

    private sealed class IsAdded;
}
