using System.Security.Claims;
using BlazorApp;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.SignalR;
using RpcNet;
using RpcNet.Hosting;

// A site whose pages and hubs reload an account whenever anyone raises an event. It's also its own worker.
const string Target = "cluster:role=accounts";
var builder = WebApplication.CreateBuilder(args);
var services = builder.Services;
services.AddRazorComponents().AddInteractiveServerComponents();
services.AddSignalR(static o => o.AddFilter<AccountCheck>());
services.AddDataProtection().UseEphemeralDataProtectionProvider();
services.AddAuthentication().AddCookie();
services.AddSingleton<News>();
services.AddRpcNet().AddCluster(static c => c.Tags["role"] = "accounts").AcceptForwardedUsers().AddService<IAccounts, Accounts>();
services.AddRpcClient<IAccounts>(Target).ForwardUser();
services.AddRpcClient<IAccounts>(Target, "plain");
services.AddRpcClient<IAccounts>(Target, "singleton");
services.Configure<RpcClientOptions>("singleton", static o => o.ForwardUser());

var app = builder.Build();
app.UseAntiforgery();
app.MapStaticAssets();
app.MapRazorComponents<App>().AddInteractiveServerRenderMode();
app.MapHub<AccountHub>("/hub");
app.MapGet("/sign-in", static async (HttpContext http, string name) =>
{
    await http.SignInAsync(new(new ClaimsIdentity([new(ClaimTypes.Name, name)], "Password")));
    return Results.Redirect("/");
});
app.MapGet("/raise-in-request", static (News news) => news.RaiseAsync());
app.MapGet("/raise-in-call", static (IAccounts accounts) => accounts.WithTimeout(TimeSpan.FromMinutes(1)).RaiseAsync());
app.Run();
