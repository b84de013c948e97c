using FetchNgtcp2;

const string Usage = """
    usage: FetchNgtcp2 MANIFEST FOLDER [--debs DEBS] [--release]

    Fills FOLDER/files with libngtcp2, or prints why it can't. The variable Ngtcp2Source names the source: a Debian mirror's
    address, an RpcNet package's file or address, or a folder of *.deb files. The files must have the checksums in MANIFEST.

      --debs DEBS   takes the *.deb files that eng/fetch-ngtcp2.sh has downloaded. They may be another build than MANIFEST names.
      --release     accepts only the checksums in MANIFEST, also with --debs
    """;

var isRelease = args is [.., "--release"];
var (source, needsPinned) = (isRelease ? args[..^1] : args) switch
{
    // No shell changes the value of a variable, whatever characters it has.
    [_, _] => (Environment.GetEnvironmentVariable("Ngtcp2Source")?.Trim(), true),
    [_, _, "--debs", var debs] => (debs, isRelease),
    _ => (null, true),
};
if (string.IsNullOrEmpty(source))
{
    Console.Error.WriteLine(Usage);
    return 2;
}

try
{
    var pinned = Manifest.Read(args[0]);
    using var folder = await OutputFolder.LockAsync(args[1], pinned);
    if (folder.IsFilled(needsPinned))
    {
        return 0;
    }

    folder.RemoveOutdatedFiles();
    var build = await Source.ReadAsync(source, pinned);
    if (needsPinned)
    {
        pinned.Verify(build);
    }

    await folder.FillAsync(build);
    return 0;
}
catch (SourceException e)
{
    Console.WriteLine($"{Source.Describe(source)} can't be used: {e.Message.TrimEnd('.')}");
    return 1;
}
catch (Exception e) when (e is IOException or UnauthorizedAccessException)
{
    Console.WriteLine(e.Message.TrimEnd('.'));
    return 1;
}
