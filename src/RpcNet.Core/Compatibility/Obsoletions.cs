/// <summary>Messages that obsolete members share.</summary>
/// <remarks>
/// Obsolete members are extensions where C# allows it, so that the configuration binder and serializers don't see them. Their classes are in the
/// global namespace, because a program that used them as instance members may import no namespace of RpcNet.
/// </remarks>
internal static class Obsoletions
{
    public const string NoEffect = "This has no effect. See docs/operate/upgrade.md.";
}
