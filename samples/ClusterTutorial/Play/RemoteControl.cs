using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ClusterTutorial.Play;

/// <summary>
/// Lets the player control a process through its standard input. Each line asks for the protocols of the connections.
/// The end of the input stops the host as Ctrl+C does. That works on every system, unlike signals, and leaves no process
/// behind if the player is killed.
/// </summary>
internal static class RemoteControl
{
    /// <summary>The environment variable by which the player asks for it.</summary>
    public const string Variable = "TUTORIAL_IS_PLAYED";

    /// <summary>What the answer about the protocols begins with.</summary>
    public const string ConnectionsUse = "🔌 Connections use ";

    public static bool IsWanted => Environment.GetEnvironmentVariable(Variable) == "true";

    /// <summary>Takes control of the host that this process is about to build. .NET announces each host by an event.</summary>
    public static void Attach() => DiagnosticListener.AllListeners.Subscribe(new Observer<DiagnosticListener>(OnListener));

    private static void OnListener(DiagnosticListener listener)
    {
        if (listener.Name == "Microsoft.Extensions.Hosting")
        {
            listener.Subscribe(new Observer<KeyValuePair<string, object?>>(OnHostingEvent));
        }
    }

    private static void OnHostingEvent(KeyValuePair<string, object?> e)
    {
        if (e is { Key: "HostBuilt", Value: IHost host })
        {
            var lifetime = host.Services.GetRequiredService<IHostApplicationLifetime>();
            new Thread(() => FollowInput(lifetime)) { IsBackground = true }.Start();
        }
    }

    private static void FollowInput(IHostApplicationLifetime lifetime)
    {
        while (Console.ReadLine() is not null)
        {
            Console.WriteLine(ConnectionsUse + string.Join(" | ", ConnectionProtocols.Describe()));
        }

        lifetime.StopApplication();
    }

    private sealed class Observer<T>(Action<T> onNext) : IObserver<T>
    {
        public void OnNext(T value) => onNext(value);

        public void OnCompleted()
        {
        }

        public void OnError(Exception error)
        {
        }
    }
}
