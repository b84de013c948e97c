using System.Reflection;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Authorization.Infrastructure;

namespace RpcNet.Hosting.Tests.Authorization;

/// <summary>Services with every kind of call. Each has its attribute at another place.</summary>
public static class Places
{
    public static IAsyncEnumerable<int> One => AsyncEnumerable.Range(1, 1);

    /// <summary>Each test serves one of the contract's many classes.</summary>
    public static void SetApartTheClasses(RpcNetOptions options) =>
        options.Authorization.UnreachableClasses = [.. typeof(Places).GetNestedTypes().Select(static type => type.Name), "Waiting"];

    public interface IKinds
    {
        ValueTask<int> UnaryAsync(CancellationToken token);

        ValueTask<int> UploadAsync(IAsyncEnumerable<int> items, CancellationToken token);

        IAsyncEnumerable<int> DownloadAsync(CancellationToken token);

        IAsyncEnumerable<int> ExchangeAsync(IAsyncEnumerable<int> items, CancellationToken token);
    }

    public interface IGuardedKinds
    {
        [Authorize(Roles = "admin")]
        ValueTask<int> UnaryAsync(CancellationToken token);

        [Authorize(Roles = "admin")]
        ValueTask<int> UploadAsync(IAsyncEnumerable<int> items, CancellationToken token);

        [Authorize(Roles = "admin")]
        IAsyncEnumerable<int> DownloadAsync(CancellationToken token);

        [Authorize(Roles = "admin")]
        IAsyncEnumerable<int> ExchangeAsync(IAsyncEnumerable<int> items, CancellationToken token);
    }

    [AuthorizeInterface(Roles = "admin")]
    public interface IMiddle : IKinds;

    [AuthorizeInterface(Roles = "admin")]
    public interface IMarker;

    public interface IDefaults : IKinds
    {
        [Authorize(Roles = "admin")]
        ValueTask<int> IKinds.UnaryAsync(CancellationToken token) => new(1);

        [Authorize(Roles = "admin")]
        ValueTask<int> IKinds.UploadAsync(IAsyncEnumerable<int> items, CancellationToken token) => new(1);

        [Authorize(Roles = "admin")]
        IAsyncEnumerable<int> IKinds.DownloadAsync(CancellationToken token) => One;

        [Authorize(Roles = "admin")]
        IAsyncEnumerable<int> IKinds.ExchangeAsync(IAsyncEnumerable<int> items, CancellationToken token) => One;
    }

    [RpcService("places.Work")]
    public interface IWork : IKinds;

    [RpcService("places.OnContract")]
    [AuthorizeInterface(Roles = "admin")]
    public interface IOnContract : IKinds;

    [RpcService("places.OnBase")]
    public interface IOnBase : IMiddle;

    [RpcService("places.OnMarker")]
    public interface IOnMarker : IKinds, IMarker;

    [RpcService("places.OnMethods")]
    public interface IOnMethods : IGuardedKinds;

    public class Plain : IWork
    {
        public virtual ValueTask<int> UnaryAsync(CancellationToken token) => new(1);

        public virtual ValueTask<int> UploadAsync(IAsyncEnumerable<int> items, CancellationToken token) => new(1);

        public virtual IAsyncEnumerable<int> DownloadAsync(CancellationToken token) => One;

        public virtual IAsyncEnumerable<int> ExchangeAsync(IAsyncEnumerable<int> items, CancellationToken token) => One;
    }

    public sealed class OfContracts : Plain, IOnContract, IOnBase, IOnMarker, IOnMethods;

    [Authorize(Roles = "admin")]
    public class OnClass : Plain;

    public class OnBaseClass : OnClass;

    public class OnOwnInterface : Plain, IMiddle;

    [NeedsRole("admin")]
    public class WithRequirement : Plain;

    public class OnOverride : Plain
    {
        [Authorize(Roles = "admin")]
        public override ValueTask<int> UnaryAsync(CancellationToken token) => new(1);

        [Authorize(Roles = "admin")]
        public override ValueTask<int> UploadAsync(IAsyncEnumerable<int> items, CancellationToken token) => new(1);

        [Authorize(Roles = "admin")]
        public override IAsyncEnumerable<int> DownloadAsync(CancellationToken token) => One;

        [Authorize(Roles = "admin")]
        public override IAsyncEnumerable<int> ExchangeAsync(IAsyncEnumerable<int> items, CancellationToken token) => One;
    }

    public class OnOverridden : OnOverride
    {
        public override ValueTask<int> UnaryAsync(CancellationToken token) => new(1);

        public override ValueTask<int> UploadAsync(IAsyncEnumerable<int> items, CancellationToken token) => new(1);

        public override IAsyncEnumerable<int> DownloadAsync(CancellationToken token) => One;

        public override IAsyncEnumerable<int> ExchangeAsync(IAsyncEnumerable<int> items, CancellationToken token) => One;
    }

    public class OnExplicit : Plain, IWork
    {
        [Authorize(Roles = "admin")]
        ValueTask<int> IKinds.UnaryAsync(CancellationToken token) => new(1);

        [Authorize(Roles = "admin")]
        ValueTask<int> IKinds.UploadAsync(IAsyncEnumerable<int> items, CancellationToken token) => new(1);

        [Authorize(Roles = "admin")]
        IAsyncEnumerable<int> IKinds.DownloadAsync(CancellationToken token) => One;

        [Authorize(Roles = "admin")]
        IAsyncEnumerable<int> IKinds.ExchangeAsync(IAsyncEnumerable<int> items, CancellationToken token) => One;
    }

    public class OnNew : Plain, IWork
    {
        [Authorize(Roles = "admin")]
        public new ValueTask<int> UnaryAsync(CancellationToken token) => new(1);

        [Authorize(Roles = "admin")]
        public new ValueTask<int> UploadAsync(IAsyncEnumerable<int> items, CancellationToken token) => new(1);

        [Authorize(Roles = "admin")]
        public new IAsyncEnumerable<int> DownloadAsync(CancellationToken token) => One;

        [Authorize(Roles = "admin")]
        public new IAsyncEnumerable<int> ExchangeAsync(IAsyncEnumerable<int> items, CancellationToken token) => One;
    }

    public class OnDefault : IWork, IDefaults;

    [AllowAnonymous]
    public sealed class Opened : OnClass;

    public class Decorator(IKinds inner) : IWork
    {
        public ValueTask<int> UnaryAsync(CancellationToken token) => inner.UnaryAsync(token);

        public ValueTask<int> UploadAsync(IAsyncEnumerable<int> items, CancellationToken token) => inner.UploadAsync(items, token);

        public IAsyncEnumerable<int> DownloadAsync(CancellationToken token) => inner.DownloadAsync(token);

        public IAsyncEnumerable<int> ExchangeAsync(IAsyncEnumerable<int> items, CancellationToken token) => inner.ExchangeAsync(items, token);
    }

    [AllowAnonymous]
    public sealed class OpenDecorator(IKinds inner) : Decorator(inner), IOnMethods;

    public class Proxy : DispatchProxy
    {
        public object? Target { get; set; }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => targetMethod!.Invoke(Target, args);
    }

    [AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
    public sealed class NeedsRoleAttribute(string role) : Attribute, IAuthorizationRequirementData
    {
        public string Role => role;

        public IEnumerable<IAuthorizationRequirement> GetRequirements() => [new RolesAuthorizationRequirement([role])];
    }

    /// <summary>The compiler doesn't allow [Authorize] itself on an interface.</summary>
    [AttributeUsage(AttributeTargets.Interface)]
    public sealed class AuthorizeInterfaceAttribute : AuthorizeAttribute;
}
