using System.Collections.Concurrent;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Hosting.Configuration;
using RpcNet.Server.Internal;

namespace RpcNet.Hosting.Authorization;

/// <summary>
/// Applies the attributes that only the object of a call reveals: those of the class that a factory returns, and of the services that a
/// decorator holds. They add to the method's rule. See docs/decisions/0034-authorization-fails-closed.md.
/// </summary>
internal sealed class ObjectAuthorization
{
    private readonly ConcurrentDictionary<(Type Type, bool IsInner), ClassRule> _classes = new();
    private readonly ServedObject _served;
    private readonly MethodAuthorization _method;
    private readonly Func<MethodRules> _rules;
    private readonly ServiceDescriptor? _descriptor;
    private readonly Implementations _implementations;
    private readonly AuthorizationWarnings _warnings;
    private readonly InnerServices _inner;

    /// <summary>The class that the registration names; null for a factory.</summary>
    private readonly Type? _known;

    public ObjectAuthorization(
        ServedObject served,
        MethodAuthorization method,
        Func<MethodRules> rules,
        Implementations implementations,
        AuthorizationWarnings warnings)
    {
        _warnings = warnings;
        _implementations = implementations;
        _inner = new InnerServices(served.Contract);
        (_served, _method, _rules) = (served, method, rules);
        _descriptor = served.FindDescriptor();
        _known = served.Declared.IsSealed ? served.Declared : _descriptor?.ImplementationType ?? _descriptor?.ImplementationInstance?.GetType();
    }

    /// <summary>The classes whose attributes demand more than the method's rule does.</summary>
    private List<Type> Guarded => field ??= _implementations.Classes.FindAll(type => type != _known && !Covers(outer: null, type));

    /// <summary>Returns the classes whose attributes a call may miss, each with a class that may pass the call to it unseen.</summary>
    public IEnumerable<(Type Inner, Type Outer)> FindHidden()
    {
        var isKnownAlone = _known is not null && FindInnerServices(_known).Length == 0;
        var behindClasses = _implementations.Classes.Where(_ => !isKnownAlone).Prepend(_known).OfType<Type>().SelectMany(FindHidden);
        var fetching = _implementations.Interceptors.Where(type => _known is null && _inner.MayFetch(type));
        return behindClasses.Concat(fetching.SelectMany(_ => Guarded, static (outer, inner) => (inner, outer)));
    }

    /// <summary>Returns the attributes that are known without an object.</summary>
    /// <exception cref="InvalidOperationException">They can't be read.</exception>
    public List<PlacedAttribute> ReadKnownAttributes()
    {
        var declared = Read(_served.Declared);
        if (_known is null || _known == _served.Declared)
        {
            return declared;
        }

        var known = Read(_known);
        return [.. known, .. declared.Where(d => !d.Opens && !known.Exists(k => k.Member == d.Member))];
    }

    /// <summary>Adds the check to a method, and returns what runs before the arguments of its calls are read.</summary>
    public Func<RpcCallContext, ValueTask> Protect(ServerMethod method, bool hasFilters)
    {
        var plain = _known is not null && FindInnerServices(_known).Length == 0 ? _known : null;
        if (_served.Resolve is not { } resolve)
        {
            method.AuthorizeService = (context, service) => service.GetType() == plain ? ValueTask.CompletedTask : CheckAsync(context, service, seen: null);
            return _method.AuthorizeAsync;
        }

        if (plain is not null)
        {
            // Another container than Microsoft's may not follow the descriptor.
            method.AroundHandler = _served.Declared.IsSealed ? null : handler => context =>
            {
                var service = resolve(context);
                if (service.GetType() != _known)
                {
                    return AdmitAndRunAsync(context, service, handler);
                }

                CallOf(context).Service = service;
                return handler(context);
            };
            return _method.AuthorizeAsync;
        }

        if (!hasFilters || _descriptor?.Lifetime == ServiceLifetime.Singleton)
        {
            return async context =>
            {
                await _method.AuthorizeAsync(context).ConfigureAwait(false);
                await AdmitAsync(context, resolve(context)).ConfigureAwait(false);
            };
        }

        // Filters may prepare what the object is made from, such as a tenant.
        method.AroundHandler = handler => context => AdmitAndRunAsync(context, resolve(context), handler);
        method.AroundFilters = filters => async context =>
        {
            await filters(context).ConfigureAwait(false);
            if (CallOf(context).Service is null)
            {
                // A filter has answered, perhaps from a cache.
                await AdmitAsync(context, resolve(context)).ConfigureAwait(false);
            }
        };
        return _method.AuthorizeAsync;
    }

    private static IncomingCall CallOf(RpcCallContext context) => ((ServerCallContext)context).Call;

    private IEnumerable<(Type Inner, Type Outer)> FindHidden(Type outer) =>
        from inner in Guarded
        let isOutOfReach = outer == _descriptor?.ImplementationType && !Implementations.CanName(outer, inner)
            && !_warnings.IsRegistered(inner)
        where !Covers(outer, inner) && _inner.MayHide(outer, inner, needsEvidence: isOutOfReach || _warnings.IsServed(inner))
        select (inner, outer);

    private async ValueTask AdmitAndRunAsync(RpcCallContext context, object service, RpcFilterDelegate handler)
    {
        await AdmitAsync(context, service).ConfigureAwait(false);
        await handler(context).ConfigureAwait(false);
    }

    private async ValueTask AdmitAsync(RpcCallContext context, object service)
    {
        await CheckAsync(context, service, seen: null).ConfigureAwait(false);
        CallOf(context).Service = service;
    }

    private async ValueTask CheckAsync(RpcCallContext context, object service, HashSet<object>? seen)
    {
        var key = (Type: service as Type ?? service.GetType(), IsInner: seen is not null);
        if (!_classes.TryGetValue(key, out var found))
        {
            _classes[key] = found = await CreateRuleAsync(key.Type, key.IsInner).ConfigureAwait(false);
            if (key.Type.Assembly.IsDynamic)
            {
                // The start couldn't see this proxy.
                _warnings.ReportHiddenRules([.. FindHidden(key.Type).Select(pair => (_method.Method, pair.Inner, pair.Outer))]);
            }
        }

        if (found.Rule is { } rule)
        {
            await _method.CheckAsync(rule, (ServerCallContext)context).ConfigureAwait(false);
        }

        foreach (var field in service is Type ? [] : found.InnerServices)
        {
            foreach (var inner in _inner.Read(field.GetValue(service), field.FieldType))
            {
                if ((seen ??= new(ReferenceEqualityComparer.Instance)).Add(inner))
                {
                    await CheckAsync(context, inner, seen).ConfigureAwait(false);
                }
            }
        }
    }

    private async Task<ClassRule> CreateRuleAsync(Type type, bool isInner)
    {
        try
        {
            var (attributes, known) = (Read(type), ReadKnownAttributes());
            var isOpened = known.Exists(static k => k.Opens);
            if (attributes.Exists(static a => a.Opens))
            {
                // The class that the registration names can open the method. Others cancel only their own attributes.
                return new ClassRule(Rule: null, isOpened && !isInner ? [] : FindInnerServices(type));
            }

            // If the method's rule came from another class, that one's attributes have replaced the default and the fallback policy.
            var rule = !isInner && !Includes(attributes, known) ? await _rules().CreateAsync(_method.Method.FullName, attributes).ConfigureAwait(false)
                : !isOpened && Includes(known, attributes) ? null
                : await _rules().ReadAttributesAsync(attributes).ConfigureAwait(false);
            return new ClassRule(rule, FindInnerServices(type));
        }
        catch (Exception e) when (e is InvalidOperationException or RpcNetStartupException)
        {
            return new ClassRule(MethodRule.Unknown(e.Message), []);
        }

        static bool Includes(List<PlacedAttribute> all, List<PlacedAttribute> some) => some.TrueForAll(s => all.Exists(a => a.Member == s.Member));
    }

    private List<PlacedAttribute> Read(Type type) => MethodAttributes.Read(_served.Contract, _method.Method, type);

    /// <summary>Reading a wrapper has effects and takes time, so it's done only if a class with further rules exists.</summary>
    private FieldInfo[] FindInnerServices(Type type) => _inner.FindFields(type, inWrappers: Guarded.Count > 0);

    /// <summary>Whether a class, or for null the method, has all rules of another class, or cancels them.</summary>
    private bool Covers(Type? outer, Type inner)
    {
        try
        {
            var present = outer is null ? ReadKnownAttributes() : Read(outer);
            var wanted = Read(inner);
            var isOpen = wanted.Exists(static a => a.Opens) || (outer is null && present.Exists(static a => a.Opens));
            return isOpen || wanted.TrueForAll(w => present.Exists(p => p.Attribute.Equals(w.Attribute) || p.Member == w.Member));
        }
        catch (Exception e) when (e is InvalidOperationException or IOException or TypeLoadException)
        {
            // A class that can't be read mustn't stop a server that doesn't use it.
            return true;
        }
    }

    private sealed record ClassRule(MethodRule? Rule, FieldInfo[] InnerServices);
}
