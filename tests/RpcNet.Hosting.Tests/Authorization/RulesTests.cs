using Microsoft.AspNetCore.Authorization;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Client;
using RpcNet.Hosting.Tests.Support;

namespace RpcNet.Hosting.Tests.Authorization;

/// <summary>[Authorize] and [AllowAnonymous] at every place, policies, and rules from the configuration.</summary>
public sealed class RulesTests
{
    private const string Methods = "RpcNet:Authorization:Methods:";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory(Timeout = 60_000)]
    [InlineData("Open", true, true, true)]
    [InlineData("Plain", false, true, true)]
    [InlineData("OnInterface", false, true, true)]
    [InlineData("renamed", false, false, true)]
    [InlineData("Explicit", false, false, true)]
    [InlineData("Both", false, false, false)]
    [InlineData("OpenedAgain", true, true, true)]
    public async Task Attribute_WhereverItIs_Applies(string method, bool stranger, bool user, bool admin)
    {
        await using var host = await StartAsync();
        Assert.Equal(stranger ? RpcStatusCode.Ok : RpcStatusCode.Unauthenticated, await CallAsync(host.Connect(name: null), method));
        Assert.Equal(user ? RpcStatusCode.Ok : RpcStatusCode.PermissionDenied, await CallAsync(host.Connect("user"), method));
        Assert.Equal(admin ? RpcStatusCode.Ok : RpcStatusCode.PermissionDenied, await CallAsync(host.Connect("admin"), method));
    }

    [Fact(Timeout = 60_000)]
    public async Task Denial_TellsTheCallerNothingAndTheLogTheRule()
    {
        await using var host = await StartAsync();
        var e = await Assert.ThrowsAsync<RpcFaultException>(() => host.Connect("user").CreateClient<ISecured>().ExplicitAsync(Token).AsTask());
        Assert.StartsWith("The caller isn't allowed to make this call. See the server's log for the reason. (RpcNet server: ", e.Message);
        var logged = host.Logged(2104);
        Assert.StartsWith("Refused the call of 'user' at ", logged);
        Assert.Contains("to test.v1.Secured/Explicit: NameAuthorizationRequirement:Requires a user identity with Name equal to admin. Rule: [Authorize] on Secured.", logged);
    }

    [Fact(Timeout = 60_000)]
    public async Task Attribute_OfALambda_Applies()
    {
        await using var host = await SecuredHost.StartAsync(
            static rpc => rpc.MapUnary<string, string>("test/Admin", [Authorize("Admins")] static (text, _) => new(text)), services: AddPolicies);
        var admin = new RpcUnaryMethod<string, string>("test", "Admin", RpcMarshaller.Value<string>(), RpcMarshaller.Value<string>());
        Assert.Equal(RpcStatusCode.PermissionDenied, await SecuredHost.StatusAsync(host.Connect("user").InvokeUnaryAsync(admin, "", null, Token)));
        Assert.Equal(RpcStatusCode.Ok, await SecuredHost.StatusAsync(host.Connect("admin").InvokeUnaryAsync(admin, "", null, Token)));
    }

    /// <summary>[Authorize] must not need a call to AddAuthorization to protect a method.</summary>
    [Fact(Timeout = 60_000)]
    public async Task Attribute_WithoutAddAuthorization_Applies()
    {
        await using var host = await SecuredHost.StartAsync(
            static rpc => rpc.MapUnary<string, string>("test/Admin", [Authorize(Roles = "admin")] static (text, _) => new(text)), "Development");
        var admin = new RpcUnaryMethod<string, string>("test", "Admin", RpcMarshaller.Value<string>(), RpcMarshaller.Value<string>());
        Assert.Equal(RpcStatusCode.Unauthenticated, await SecuredHost.StatusAsync(host.Connect(name: null).InvokeUnaryAsync(admin, "", null, Token)));
        Assert.Equal(RpcStatusCode.PermissionDenied, await SecuredHost.StatusAsync(host.Connect("user").InvokeUnaryAsync(admin, "", null, Token)));
    }

    [Fact(Timeout = 60_000)]
    public async Task Configuration_AddsToTheCode_AndCannotWeakenAttributes()
    {
        await using var host = await StartAsync(
            (Methods + "*", "Authenticated"),
            (Methods + "test.v1.Secured/*", "Anonymous"),
            (Methods + "test.v1.Secured/Open", "Admins"),
            (Methods + "test.v1.secured/plain", "admins"));
        Assert.Equal(RpcStatusCode.Unauthenticated, await CallAsync(host.Connect(name: null), "OnInterface"));
        Assert.Equal(RpcStatusCode.PermissionDenied, await CallAsync(host.Connect("user"), "Explicit"));
        Assert.Equal(RpcStatusCode.PermissionDenied, await CallAsync(host.Connect("user"), "Open"));
        Assert.Equal(RpcStatusCode.PermissionDenied, await CallAsync(host.Connect("user"), "Plain"));
        Assert.Equal(RpcStatusCode.Ok, await CallAsync(host.Connect("admin"), "Plain"));
    }

    [Fact]
    public async Task Configuration_WithMistakes_IsRefusedAtStart()
    {
        var e = await Assert.ThrowsAsync<RpcNetStartupException>(() => StartAsync(
            (Methods + "test.v1.Secured/Opne", "Anonymous"), (Methods + "*.Secured/Open", "Anonymous")));
        Assert.Contains("RpcNet:Authorization:Methods:test.v1.Secured/Opne = 'Anonymous': this application has no such method; it has test.v1.Secured/Both, ", e.Message);
        Assert.Contains("RpcNet:Authorization:Methods:*.Secured/Open = 'Anonymous': an asterisk is only valid at the end", e.Message);

        e = await Assert.ThrowsAsync<RpcNetStartupException>(() => StartAsync((Methods + "test.v1.Secured/Open", "Admin")));
        Assert.Contains("RpcNet:Authorization:Methods:test.v1.Secured/Open = 'Admin': must be Authenticated, Anonymous, or the name of a policy", e.Message);
    }

    [Fact]
    public async Task Policy_ThatDoesNotExist_IsReportedAtStart()
    {
        var e = await Assert.ThrowsAsync<RpcNetStartupException>(() => SecuredHost.StartAsync(static rpc => rpc.AddService<ISecured, Secured>()));
        Assert.Contains("[Authorize] on Secured.RpcNet.Hosting.Tests.Authorization.RulesTests.ISecured.ExplicitAsync: The AuthorizationPolicy named: 'Admins' was not found.", e.Message);
    }

    [Fact(Timeout = 60_000)]
    public async Task FallbackPolicy_AppliesToMethodsWithoutARule()
    {
        await using var host = await SecuredHost.StartAsync(static rpc => rpc.AddService<ISecured, Secured>(), services: static services =>
        {
            AddPolicies(services);
            services.AddAuthorizationCore(static o => o.FallbackPolicy = o.GetPolicy("Admins"));
        });
        Assert.Equal(RpcStatusCode.PermissionDenied, await CallAsync(host.Connect("user"), "Plain"));
        Assert.Equal(RpcStatusCode.Ok, await CallAsync(host.Connect("admin"), "Plain"));
        Assert.Equal(RpcStatusCode.Ok, await CallAsync(host.Connect("user"), "OnInterface"));
    }

    [Fact(Timeout = 60_000)]
    public async Task Policy_ForAnotherScheme_RefusesCertificates()
    {
        await using var host = await SecuredHost.StartAsync(static rpc => rpc.AddService<ISecured, Secured>(), services: static services =>
        {
            AddPolicies(services);
            services.AddAuthorizationCore(static o => o.FallbackPolicy = new AuthorizationPolicyBuilder("Bearer").RequireAuthenticatedUser().Build());
        });
        Assert.Equal(RpcStatusCode.Unauthenticated, await CallAsync(host.Connect("user"), "Plain"));
        Assert.Contains("The caller must authenticate by Bearer, not Certificate.", host.Logged(2103));
    }

    [Fact(Timeout = 60_000)]
    public async Task Handler_OfARequirement_SeesTheCallAndItsServices()
    {
        await using var host = await SecuredHost.StartAsync(static rpc => rpc.AddService<ISecured, Secured>(), services: static services =>
        {
            AddPolicies(services);
            services.AddScoped<IAuthorizationHandler, TenantHandler>();
            services.AddAuthorizationCore(static o => o.FallbackPolicy = new AuthorizationPolicyBuilder().AddRequirements(new TenantRequirement()).Build());
        });
        var secured = host.Connect("user").CreateClient<ISecured>();
        Assert.Equal(RpcStatusCode.PermissionDenied, await SecuredHost.StatusAsync(secured.PlainAsync(Token)));
        Assert.Contains("tenant", host.Logged(2104));
        Assert.Equal(RpcStatusCode.Ok, await SecuredHost.StatusAsync(secured.WithMetadata(new RpcMetadata { { "tenant", "acme" } }).PlainAsync(Token)));
    }

    private static Task<SecuredHost> StartAsync(params (string, string)[] settings) =>
        SecuredHost.StartAsync(static rpc => rpc.AddService<ISecured, Secured>(), services: AddPolicies, settings: settings);

    private static void AddPolicies(IServiceCollection services) => services.AddAuthorizationCore(static o =>
    {
        o.AddPolicy("Admins", static p => p.RequireUserName("admin"));
        o.AddPolicy("Nobody", static p => p.RequireClaim("none"));
    });

    private static Task<RpcStatusCode> CallAsync(RpcChannel channel, string method) => SecuredHost.StatusAsync(channel.InvokeUnaryAsync(
        new RpcUnaryMethod<RpcEmpty, string>("test.v1.Secured", method, RpcMarshaller.Empty, RpcMarshaller.Value<string>()), default, null, Token));

    public interface IRenamed
    {
        [RpcMethod(Name = "renamed")]
        [Authorize("Admins")]
        ValueTask<string> OtherAsync(CancellationToken cancellationToken = default);
    }

    [RpcService("test.v1.Secured")]
    public interface ISecured : IRenamed
    {
        [AllowAnonymous]
        ValueTask<string> OpenAsync(CancellationToken cancellationToken = default);

        ValueTask<string> PlainAsync(CancellationToken cancellationToken = default);

        [Authorize]
        ValueTask<string> OnInterfaceAsync(CancellationToken cancellationToken = default);

        ValueTask<string> ExplicitAsync(CancellationToken cancellationToken = default);

        [Authorize("Admins")]
        ValueTask<string> BothAsync(CancellationToken cancellationToken = default);

        [Authorize("Nobody")]
        ValueTask<string> OpenedAgainAsync(CancellationToken cancellationToken = default);
    }

    public class SecuredBase
    {
        [Authorize("Nobody")]
        public virtual ValueTask<string> BothAsync(CancellationToken cancellationToken) => new("");
    }

    public sealed class Secured : SecuredBase, ISecured
    {
        public ValueTask<string> OtherAsync(CancellationToken cancellationToken) => new("");

        public ValueTask<string> OpenAsync(CancellationToken cancellationToken) => new("");

        public ValueTask<string> PlainAsync(CancellationToken cancellationToken) => new("");

        public ValueTask<string> OnInterfaceAsync(CancellationToken cancellationToken) => new("");

        [Authorize("Admins")]
        ValueTask<string> ISecured.ExplicitAsync(CancellationToken cancellationToken) => new("");

        public override ValueTask<string> BothAsync(CancellationToken cancellationToken) => new("");

        [AllowAnonymous]
        public ValueTask<string> OpenedAgainAsync(CancellationToken cancellationToken) => new("");
    }

    public sealed class TenantRequirement : IAuthorizationRequirement;

    public sealed class TenantHandler(CallScope scope) : AuthorizationHandler<TenantRequirement, RpcCallContext>
    {
        protected override Task HandleRequirementAsync(AuthorizationHandlerContext context, TenantRequirement requirement, RpcCallContext resource)
        {
            if (resource.RequestMetadata["tenant"] is { } tenant)
            {
                scope.Seen = tenant;
                context.Succeed(requirement);
            }
            else
            {
                context.Fail(new AuthorizationFailureReason(this, "The call names no tenant."));
            }

            return Task.CompletedTask;
        }
    }
}
