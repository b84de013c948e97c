using Aot.Hosted;

// Hosts in one process, over real sockets. eng/aot-check.sh publishes it with Native AOT and runs it.
try
{
    await Settings.CheckAsync();
    await Registrations.CheckAsync();
    await LibraryClasses.CheckAsync();
    await Members.CheckAsync();
    await Messages.CheckAsync();

    // The compiler can't remove a branch that awaits.
    await (HasAllPackages ? GrpcCode.CheckAsync() : Task.CompletedTask);
    await (HasAllPackages ? Packages.CheckAsync() : Task.CompletedTask);
}
finally
{
    Folder.Delete(recursive: true);
}
