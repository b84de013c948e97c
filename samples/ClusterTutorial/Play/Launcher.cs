namespace ClusterTutorial.Play;

/// <summary>The sample's entry point. It keeps the player out of the tutorial's code.</summary>
internal static class Launcher
{
    public static Task<int> Main(string[] args)
    {
        if (args.Contains(PlayOptions.Flag))
        {
            return Player.RunAsync(args);
        }

        if (RemoteControl.IsWanted)
        {
            RemoteControl.Attach();
        }

        return Program.Main(args);
    }
}
