using Aot.Library;
using Microsoft.AspNetCore.Authorization;

namespace Layers.Domain;

public sealed class GuardedDoor : Door
{
    [Authorize(Roles = "admin")]
    public override Task<string> OpenAsync(CancellationToken cancellationToken) => base.OpenAsync(cancellationToken);
}
