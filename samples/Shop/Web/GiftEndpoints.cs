using System.Security.Claims;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Mvc;
using Shop.Contracts;
using Shop.Jobs;

namespace Shop.Web;

/// <summary>Starts jobs and shows their state. The client chooses the id, so it can safely repeat a request.</summary>
internal static class GiftEndpoints
{
    /// <summary>Enough for any order. The job stores the request before a worker has looked at the product.</summary>
    private const int MaxRequestBytes = 1024;

    public static void Map(WebApplication app)
    {
        var gifts = app.MapGroup("/gifts").RequireAuthorization(policy => policy.RequireRole("customer"));
        gifts.MapPut("/{id}", AddAsync).WithMetadata(new RequestSizeLimitAttribute(MaxRequestBytes));
        gifts.MapGet("/{id}", FindAsync);
        gifts.MapGet("", (ClaimsPrincipal user, GiftQueue queue, CancellationToken token) => queue.ListAsync(user, token));
    }

    private static async Task<IResult> AddAsync(
        Guid id, NewOrder order, ClaimsPrincipal user, GiftQueue queue, CancellationToken token)
    {
        var gift = await queue.AddAsync(user, id, order, token);
        if (gift.Order != order)
        {
            return Results.Problem("This id belongs to a different order.", statusCode: StatusCodes.Status409Conflict);
        }

        return Results.Accepted($"/gifts/{id}", gift);
    }

    private static async Task<Results<Ok<Gift>, NotFound>> FindAsync(
        Guid id, ClaimsPrincipal user, GiftQueue queue, CancellationToken token)
    {
        if (await queue.FindAsync(user, id, token) is not { } gift)
        {
            return TypedResults.NotFound();
        }

        return TypedResults.Ok(gift);
    }
}
