namespace FetchNgtcp2;

/// <summary>The source has no acceptable files. The message continues the sentence "X can't be used:".</summary>
internal sealed class SourceException(string reason) : Exception(reason);
