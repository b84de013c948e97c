using System.Collections.Concurrent;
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

    /// <summary>The classes with a problem unless a test's factory creates a fake, which only a call shows.</summary>
    private readonly List<(Type Other, string Problem)> _undecided = [];

    /// <summary>The problem of each class whose object has got a call; null for none.</summary>
    private readonly ConcurrentDictionary<Type, string?> _created = new();

    private RpcNetSettings Settings => services.GetRequiredService<RpcNetSettings>();

    private TestHostMarker? Test => services.GetService<TestHostMarker>();

    public void Add(RpcMethod method) => _methods.Add(method);

    /// <summary>Returns a message for each class of the application that must stop the start.</summary>
    public IEnumerable<string> FindProblems()
    {
        foreach (var other in Implementations.Find(served.Contract, _process.Services))
        {
            if (IsUnreachable(other) || DescribeIfReadable(other) is not { } problem)
            {
                continue;
            }

            problem += " If no class of this process passes calls to it, "
                + $"add \"{other.Name}\" to {Settings.Section}:Authorization:UnreachableClasses.";
            if (MayFactoryCreateFakeOf(other))
            {
                _undecided.Add((FindOrigin(other), problem));
            }
            else
            {
                yield return problem;
            }
        }
    }

    /// <summary>Checks the object of a call, whose class the start may not have seen, such as a plugin's. Can be called concurrently.</summary>
    /// <exception cref="InvalidOperationException">The class has attributes that don't apply, or that can't be read.</exception>
    public void Check(object service)
    {
        var type = service.GetType();
        if (type == served.Declared && _undecided.Count == 0)
        {
            return;
        }

        var problem = _created.GetOrAdd(type, static (_, c) => c.Rules.DescribeCreated(c.Service), (Rules: this, Service: service));
        if (problem is not null)
        {
            throw new InvalidOperationException(problem);
        }
    }

    private string? DescribeCreated(object service) => Describe(service.GetType())
        ?? _undecided.Find(entry => !TestFakes.IsFake(service.GetType(), service, served.Contract, entry.Other)).Problem;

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

    private bool IsUnreachable(Type other) =>
        Settings.Options.Authorization.UnreachableClasses.Any(name => name == other.Name || name == other.FullName)
        || IsReplacedByTest(other);

    private bool IsReplacedByTest(Type other)
    {
        if (Test is { IsStandIn: false } && served.FindRegisteredClass() is { } type)
        {
            return TestFakes.IsFake(type, served.FindDescriptor()?.ImplementationInstance, served.Contract, FindOrigin(other));
        }

        return Test is { IsStandIn: true };
    }

    private bool MayFactoryCreateFakeOf(Type other) => Test is not null
        && served.FindDescriptor()?.ImplementationFactory?.Method.DeclaringType is { } code
        && TestFakes.MayHoldFakes(code.Assembly, FindOrigin(other));

    /// <summary>Returns the class that another one inherits its problem from. So a test's subclass counts as the real class.</summary>
    private Type FindOrigin(Type other)
    {
        while (other.BaseType is { } parent && parent.IsAssignableTo(served.Contract) && DescribeIfReadable(parent) is not null)
        {
            other = parent;
        }

        return other;
    }
}
