using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Hosting.Configuration;
using RpcNet.Lifetime;

namespace RpcNet.Hosting.Authorization;

/// <summary>
/// Refuses to serve a contract while another of its classes has attributes that wouldn't apply, because a decorator or a factory may
/// pass calls to that class. See design/decisions/0034-authorization-fails-closed.md.
/// </summary>
internal sealed class IgnoredRules(ServedObject served, IServiceProvider services)
{
    private readonly RpcNetRegistration _process = services.GetRequiredService<RpcNetRegistration>();
    private readonly List<RpcMethod> _methods = [];

    /// <summary>The problem of each class whose object has got a call; null for none.</summary>
    private readonly ConcurrentDictionary<Type, string?> _created = new();

    private RpcNetSettings Settings => services.GetRequiredService<RpcNetSettings>();

    public void Add(RpcMethod method) => _methods.Add(method);

    /// <summary>Returns a message for each class of the application that must stop the start.</summary>
    public IEnumerable<string> FindProblems()
    {
        foreach (var other in Implementations.Find(served.Contract, _process.Services))
        {
            if (!IsUnreachable(other) && DescribeIfReadable(other) is { } problem)
            {
                yield return $"{problem} If no call gets there, add \"{other.Name}\" to {Settings.Section}:Authorization:UnreachableClasses.";
            }
        }
    }

    /// <summary>Checks the object of a call, whose class the start may not have seen, such as a plugin's. Can be called concurrently.</summary>
    /// <exception cref="InvalidOperationException">The class has attributes that don't apply, or that can't be read.</exception>
    public void Check(object service)
    {
        var type = service.GetType();
        if (type != served.Declared && _created.GetOrAdd(type, static (t, self) => self.Describe(t), this) is { } problem)
        {
            throw new InvalidOperationException(problem);
        }
    }

    /// <summary>A class whose dependencies are missing mustn't stop a server that doesn't use it.</summary>
    private string? DescribeIfReadable(Type other)
    {
        try
        {
            return Describe(other);
        }
        catch (Exception e) when (e is InvalidOperationException or IOException or TypeLoadException)
        {
            return null;
        }
    }

    private string? Describe(Type other)
    {
        if (served.Classes.Contains(other))
        {
            return null;
        }

        foreach (var method in _methods)
        {
            var attributes = new ServedAttributes(served, method);
            var lacksRule = attributes.LacksRuleOf(other);
            if (lacksRule || (attributes.LacksLimitOf(other) && !HasConfiguredLimit(method)))
            {
                var attribute = lacksRule ? "[Authorize]" : "[RpcConcurrencyLimit]";
                return $"{attribute} of {NameOf(other)} doesn't apply to {method.FullName}, because the service is {NameOf(served.Declared)}. "
                    + $"If that passes calls to {NameOf(other)}, {Advise(other)}.";
            }
        }

        return null;
    }

    private string Advise(Type other)
    {
        if (!served.Contract.IsInterface)
        {
            return $"put the attribute on {NameOf(served.Declared)} too";
        }

        if (served.Decorated is not null || served.Declared.Assembly.IsDynamic)
        {
            return "move the attribute to the contract";
        }

        return $"write AddService<{NameOf(served.Contract)}, {NameOf(other)}, {NameOf(served.Declared)}>(), or move the attribute to the contract";
    }

    private static string NameOf(Type type) => type.IsGenericType ? $"{type.Name.Split('`')[0]}<…>" : type.Name;

    private bool HasConfiguredLimit(RpcMethod method) =>
        MethodPatterns.Find(Settings.Options.Server.ConcurrencyLimits.Keys, method.FullName, isBuiltIn: false).Any();

    private bool IsUnreachable(Type other)
    {
        var isListed = Settings.Options.Authorization.UnreachableClasses.Any(name => name == other.Name || name == other.FullName);
        var isOfAnotherServer = IsServedElsewhere(other) && !MayBeGiven(other);
        return isListed || isOfAnotherServer || IsReplacedByTest(other);
    }

    private bool IsReplacedByTest(Type other) => services.GetService<TestHostMarker>() is { } test && (test.IsStandIn || IsFakeOf(other));

    private bool IsServedElsewhere(Type other) => _process.Servers.Values.Append(_process.Server)
        .SelectMany(static server => server.Members.Values.OfType<ServedObject>())
        .Any(elsewhere => elsewhere.Contract == served.Contract && elsewhere.Classes.Contains(other));

    /// <summary>Whether the served object comes from a factory, or its constructor can get another class from the container.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = ContractMethods.Kept)]
    private bool MayBeGiven(Type other)
    {
        return served.FindRegisteredClass()?.GetConstructors().SelectMany(static c => c.GetParameters()).Any(p => Provides(p.ParameterType)) ?? true;

        bool Provides(Type type) => type.IsAssignableFrom(other) || type == typeof(IServiceProvider) || type == typeof(IServiceScopeFactory)
            || type.GenericTypeArguments.Any(Provides);
    }

    /// <summary>Whether a test serves a mock, or code of its own project, in place of a class of the application.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "Only tests get here.")]
    private bool IsFakeOf(Type other)
    {
        var descriptor = served.FindDescriptor();
        if (descriptor?.ImplementationInstance is { } proxy && proxy.GetType().GetInterface("Castle.DynamicProxy.IProxyTargetAccessor") is { } castle)
        {
            // Moq, NSubstitute and FakeItEasy make such proxies. Unlike a decorator, a mock has no other object as its target.
            return (castle.GetMethod("DynProxyGetTarget")?.Invoke(proxy, parameters: null) ?? proxy) == proxy;
        }

        var code = (served.FindRegisteredClass() ?? descriptor?.ImplementationFactory?.Method.DeclaringType)?.Assembly;
        return code is { IsDynamic: false } && code != other.Assembly && ApplicationAssemblies.IsOfTests(code);
    }
}
