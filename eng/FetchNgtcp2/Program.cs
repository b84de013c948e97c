using FetchNgtcp2;

const string Usage = """
    usage: FetchNgtcp2 MANIFEST FOLDER [--release]

    Fills FOLDER/files with libngtcp2, or prints why it can't. The first of these variables that is set names the source:

      Ngtcp2Source         a Debian mirror's address, an RpcNet package's file or address, or a folder of *.deb files.
                           The files must have the checksums in MANIFEST.
      RPCNET_NGTCP2_DEBS   a folder of *.deb files. Without --release, they may be another build than MANIFEST names.
    """;

// No shell changes the value of a variable, whatever characters it has.
var named = Environment.GetEnvironmentVariable("Ngtcp2Source")?.Trim();
var hasNamedSource = !string.IsNullOrEmpty(named);
var source = hasNamedSource ? named : Environment.GetEnvironmentVariable("RPCNET_NGTCP2_DEBS");
if (args is not ([_, _] or [_, _, "--release"]) || string.IsNullOrEmpty(source))
{
    Console.Error.WriteLine(Usage);
    return 2;
}

var needsPinned = hasNamedSource || args.Contains("--release");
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
