using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Security.Claims;

namespace RpcNet.Hosting.Clients;

/// <summary>Reads the user of a Blazor circuit's scope. Its public types are found by name, because a worker may lack ASP.NET Core.</summary>
internal static class BlazorCircuits
{
    private const string Components = "Microsoft.AspNetCore.Components";
    private const string InAuthorization = $", {Components}.Authorization";

    private static readonly MethodInfo? GetState =
        Type.GetType($"{Components}.Authorization.AuthenticationStateProvider{InAuthorization}")?.GetMethod("GetAuthenticationStateAsync");

    private static readonly PropertyInfo? User =
        Type.GetType($"{Components}.Authorization.AuthenticationState{InAuthorization}")?.GetProperty("User");

    private static readonly PropertyInfo? Result =
        (PropertyInfo?)GetState?.ReturnType.GetMemberWithSameMetadataDefinitionAs(typeof(Task<>).GetProperty("Result")!);

    /// <summary>Returns a function that gives the circuit's current user; null if the scope isn't known to be that of a circuit.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "Without the method's metadata, the scope has no user.")]
    public static Func<ClaimsPrincipal?>? Find(IServiceProvider scope)
    {
        try
        {
            if (GetState is null || scope.GetService(GetState.DeclaringType!) is not { } provider)
            {
                return null;
            }

            // An application's own method may do anything, such as making a call.
            var declaringType = provider.GetType().GetMethod(GetState.Name, Type.EmptyTypes)?.DeclaringType;
            if (declaringType?.FullName != $"{Components}.Server.ServerAuthenticationStateProvider")
            {
                return null;
            }

            var getState = GetState.CreateDelegate<Func<Task>>(provider);
            _ = getState();
            return () => ReadUser(getState());
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // The scope has ended, Blazor hasn't given it a user, or the application's provider can't be created there.
            return null;
        }
    }

    private static ClaimsPrincipal? ReadUser(Task state) =>
        state.IsCompletedSuccessfully ? (ClaimsPrincipal?)User!.GetValue(Result!.GetValue(state)) : null;
}
