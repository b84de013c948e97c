using System.Security.Claims;
using System.Text.Json;
using Quartz;

namespace Shop.Jobs;

/// <summary>The claims that the workers check. A stored token or cookie would expire, and could be stolen.</summary>
internal sealed record StoredUser(string Name, string[] Roles)
{
    private const string Key = "user";

    public static void Write(JobDataMap data, ClaimsPrincipal user)
    {
        var roles = user.Identities.SelectMany(identity => identity.FindAll(identity.RoleClaimType));
        var stored = new StoredUser(user.Identity!.Name!, [.. roles.Select(role => role.Value)]);
        data[Key] = JsonSerializer.Serialize(stored);
    }

    public static ClaimsPrincipal Read(JobDataMap data)
    {
        var stored = JsonSerializer.Deserialize<StoredUser>(data.GetString(Key)!)!;

        // Without an authentication type, the user would be anonymous.
        var identity = new ClaimsIdentity([new Claim(ClaimTypes.Name, stored.Name)], authenticationType: "Job");
        identity.AddClaims(stored.Roles.Select(role => new Claim(ClaimTypes.Role, role)));
        return new ClaimsPrincipal(identity);
    }
}
