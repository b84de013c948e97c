using System.Reflection;
using System.Security.Claims;
using Microsoft.Extensions.DependencyInjection;

namespace RpcNet.Hosting.Authorization;

/// <summary>Runs the application's IClaimsTransformation. The interface is found by name, because a worker may run without ASP.NET Core.</summary>
internal sealed class ClaimsTransformation(IServiceProvider services)
{
    /// <summary>What AddAuthentication registers if the application has no transformation.</summary>
    private const string Noop = "Microsoft.AspNetCore.Authentication.NoopClaimsTransformation";

    private static readonly MethodInfo? Transform =
        Type.GetType("Microsoft.AspNetCore.Authentication.IClaimsTransformation, Microsoft.AspNetCore.Authentication.Abstractions")?.GetMethod("TransformAsync");

    public bool IsEnabled { get; private set; } =
        Transform is not null && services.GetService<IServiceProviderIsService>()?.IsService(Transform.DeclaringType!) != false;

    /// <summary>Transforms a user with the services of the call.</summary>
    public Task<ClaimsPrincipal> TransformAsync(ClaimsPrincipal user, IServiceProvider scope)
    {
        var transformation = scope.GetService(Transform!.DeclaringType!);
        if (transformation is null || transformation.GetType().FullName == Noop)
        {
            IsEnabled = false;
            return Task.FromResult(user);
        }

        return (Task<ClaimsPrincipal>)Transform.Invoke(transformation, BindingFlags.DoNotWrapExceptions, binder: null, [user], culture: null)!;
    }
}
