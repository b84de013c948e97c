using System.Security.Claims;

namespace Shop.Web;

/// <summary>Gives a customer's cookie to anyone who states a name, in Development only. Replace it with your own sign-in.</summary>
internal static class DemoSignIn
{
    public static void Map(WebApplication app)
    {
        if (app.Environment.IsDevelopment())
        {
            app.MapPost("/sign-in", SignIn);
        }
    }

    private static IResult SignIn(Visitor visitor) => string.IsNullOrWhiteSpace(visitor.Name)
        ? Results.Problem("The name is missing.", statusCode: StatusCodes.Status400BadRequest)
        : Results.SignIn(new(new ClaimsIdentity([new(ClaimTypes.Name, visitor.Name), new(ClaimTypes.Role, "customer")], "Demo")));

    internal sealed record Visitor(string Name);
}
