using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.AspNetCore.Tests.Support;

namespace RpcNet.AspNetCore.Tests;

public sealed class ProblemDetailsTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Fault_OfEveryStatus_ShowsOnlyWhatAServiceWroteForItsCallers(bool hasService)
    {
        var token = TestContext.Current.CancellationToken;
        Exception thrown = null!;
        await using var host = await WebHost.StartAsync(
            builder => _ = hasService ? builder.Services.AddProblemDetails() : null, app => app.UseRpcProblemDetails().Run(_ => throw thrown));
        int[] expected = [200, 503, 500, 400, 504, 404, 409, 403, 429, 409, 409, 400, 501, 500, 503, 500, 401];
        foreach (var (status, hasRun) in Enum.GetValues<RpcStatusCode>().Skip(1).SelectMany(static s => new[] { (s, true), (s, false) }))
        {
            var problem = await GetAsync(new RpcFaultException(status, "the message", innerException: new IOException("the cause")) { MayHaveExecuted = hasRun });
            Assert.Equal((expected[(int)status], $"{status}"), (problem.GetProperty("status").GetInt32(), problem.GetProperty("code").GetString()));
            Assert.Equal(hasRun && expected[(int)status] is 400 or 404 or 409, $"{problem}".Contains("the message", StringComparison.Ordinal));
            Assert.DoesNotContain("the cause", $"{problem}");
        }

        var invalid = new RpcFaultException(RpcStatusCode.InvalidArgument, "") { ValidationErrors = new Dictionary<string, string[]> { ["a.B"] = ["c"] } };
        Assert.Equal("""{"a.B":["c"]}""", $"{(await GetAsync(invalid)).GetProperty("errors")}");

        async Task<JsonElement> GetAsync(Exception exception)
        {
            thrown = exception;
            using var response = await host.Client.GetAsync("/", token);
            var problem = JsonElement.Parse(await response.Content.ReadAsStringAsync(token));
            Assert.Equal(("application/problem+json", problem.GetProperty("status").GetInt32()), (response.Content.Headers.ContentType?.MediaType, (int)response.StatusCode));
            return problem;
        }
    }
}
