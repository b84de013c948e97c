using System.Security.Cryptography;
using Doors.Protos;
using Grpc.Core;
using Grpc.Reflection.V1;
using Microsoft.AspNetCore.Authorization;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using RpcNet.Hosting;

namespace AspNetCore.Tests.GrpcAndHttp;

/// <summary>An endpoint's policy judges the user of its own authentication schemes. "Bearer" is the default scheme.</summary>
public sealed class EndpointSchemeTests
{
    private static readonly string[] Schemes = ["Bearer", "Partners"];
    private static readonly SymmetricSecurityKey Key = new(RandomNumberGenerator.GetBytes(32));

    [Theory(Timeout = 90_000)]
    [InlineData(null)]
    [InlineData("Bearer,Partners")]
    public async Task Reflection_OfGatewaysWithDifferentSchemes_ShowsWhatTheCallerMayCall(string? ofFirst)
    {
        await using var deployment = await new Deployment
        {
            Serve = static rpc => rpc.AddService<IContract, Contract>().AddGrpcService<GrpcProbe>().AddGrpcService<GrpcSecond>(),
            ConfigureFront = AddSchemes,
            MapFront = app =>
            {
                app.MapRpcGrpcGateway(Deployment.Target, "doors.v1.Other").RequireAuthorization(Require(ofFirst)).AllowAnonymous();
                app.MapRpcGrpcGateway(Deployment.Target, "doors.v1.Probe").RequireAuthorization(Require("Partners"));
                app.MapRpcGrpcGateway(Deployment.Target, "doors.v1.Second").RequireAuthorization();
            },
        }.StartAsync();

        Assert.Equal(["doors.v1.Probe"], await ListAsync(deployment, "Partners"));
        Assert.Equal(["doors.v1.Second"], await ListAsync(deployment, "Bearer"));
    }

    [Fact(Timeout = 90_000)]
    public async Task GrpcService_WhoseEndpointNamesAScheme_AdmitsTheSameCallersAsKestrel()
    {
        await using var deployment = await new Deployment
        {
            ConfigureWorker = static builder =>
            {
                AddSchemes(builder);
                builder.Services.RemoveAll<IRpcAuthenticator>().AddRpcNet().AddJwtBearer();
            },
            MapWorker = static app => app.MapGrpcService<GrpcProbe>().RequireAuthorization(Require("Partners")),
        }.StartAsync();
        Probe.ProbeClient[] clients =
            [new(deployment.Worker.Grpc), new(deployment.Front.Grpc), deployment.Front.Services.GetRequiredService<Probe.ProbeClient>()];

        foreach (var client in clients)
        {
            await client.AskAsync(new Note(), SignIn("Partners"));
            var refused = await Assert.ThrowsAsync<RpcException>(() => client.AskAsync(new Note(), SignIn("Bearer")).ResponseAsync);
            Assert.Equal(StatusCode.Unauthenticated, refused.StatusCode);
        }
    }

    private static AuthorizeAttribute Require(string? schemes) => new() { AuthenticationSchemes = schemes };

    private static void AddSchemes(WebApplicationBuilder builder)
    {
        var authentication = builder.Services.AddAuthorization().AddAuthentication("Bearer");
        foreach (var scheme in Schemes)
        {
            authentication.AddJwtBearer(
                scheme, o => o.TokenValidationParameters = new() { ValidIssuer = scheme, ValidAudience = "a", IssuerSigningKey = Key });
        }
    }

    private static Metadata SignIn(string scheme)
    {
        var token = new SecurityTokenDescriptor { Issuer = scheme, Audience = "a", SigningCredentials = new(Key, "HS256") };
        return new() { { "authorization", $"Bearer {new JsonWebTokenHandler().CreateToken(token)}" } };
    }

    private static async Task<IEnumerable<string>> ListAsync(Deployment deployment, string scheme)
    {
        using var call = new ServerReflection.ServerReflectionClient(deployment.Front.Grpc).ServerReflectionInfo(SignIn(scheme));
        await call.RequestStream.WriteAsync(new() { ListServices = "" });
        await call.RequestStream.CompleteAsync();
        var response = await call.ResponseStream.ReadAllAsync().SingleAsync();
        return response.ListServicesResponse.Service.Select(static s => s.Name).Where(static name => name.StartsWith("doors."));
    }
}
