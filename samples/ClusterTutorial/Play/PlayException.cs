namespace ClusterTutorial.Play;

/// <summary>The tutorial can't go on. The message says why.</summary>
internal sealed class PlayException(string message) : Exception(message);
