using Aot.Library;
using Layers.Domain;

namespace Layers.App;

/// <summary>A decorator whose inner class isn't loaded before the first call.</summary>
public sealed class OuterDoor : Door
{
    public override Task<string> OpenAsync(CancellationToken cancellationToken) => new GuardedDoor().OpenAsync(cancellationToken);
}
