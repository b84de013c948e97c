using Microsoft.CodeAnalysis;

namespace RpcNet.Architecture.Tests.Folders;

/// <summary>
/// Shows which folders of a project use each other. The compiler resolves every name in the sources, so constants, extension methods and
/// members of inferred types count as well.
/// </summary>
/// <remarks>
/// A folder named "Internal" implements its parent's public types, so from outside it counts as the parent. The folders below it are
/// compared with each other, and with the files directly in it.
/// </remarks>
internal sealed class FolderGraph
{
    private readonly SortedDictionary<string, SortedDictionary<string, SortedSet<string>>> _uses = new(StringComparer.Ordinal);

    /// <summary>Reads the sources of a project.</summary>
    /// <param name="project">The project's name. Its own assembly isn't referenced.</param>
    /// <param name="files">The text of each source file, by its path within the project.</param>
    public FolderGraph(string project, IEnumerable<(string Path, string Text)> files)
    {
        foreach (var model in ProjectSources.Compile(project, files))
        {
            AddUses(model);
        }
    }

    /// <summary>The uses that are part of a cycle, each with examples.</summary>
    public IEnumerable<string> Cycles =>
        from user in _uses
        from used in user.Value
        where Reaches(used.Key, user.Key, [])
        select $"{user.Key} uses {used.Key} ({string.Join(", ", used.Value.Take(20))})";

    /// <summary>The folders that a folder uses.</summary>
    public IEnumerable<string> UsedBy(string folder) => _uses.TryGetValue(folder, out var uses) ? uses.Keys : [];

    private bool Reaches(string from, string to, HashSet<string> visited) =>
        from == to || (visited.Add(from) && _uses.TryGetValue(from, out var uses) && uses.Keys.Any(next => Reaches(next, to, visited)));

    private void AddUses(SemanticModel model)
    {
        foreach (var (_, type) in ProjectSources.FindUses(model, model.SyntaxTree.GetRoot()))
        {
            if (type.DeclaringSyntaxReferences.FirstOrDefault()?.SyntaxTree is not { } declaration)
            {
                continue;
            }

            var isInside = FolderOf(model.SyntaxTree) == FolderOf(declaration) && IsInternal(model.SyntaxTree) && IsInternal(declaration);
            var user = FolderOf(model.SyntaxTree, isInside);
            var used = FolderOf(declaration, isInside);
            if (used != user)
            {
                if (!_uses.TryGetValue(user, out var uses))
                {
                    _uses.Add(user, uses = new(StringComparer.Ordinal));
                }

                uses.TryAdd(used, new(StringComparer.Ordinal));
                uses[used].Add($"{Path.GetFileName(model.SyntaxTree.FilePath)}: {type.Name}");
            }
        }
    }

    private static string[] SplitFolders(SyntaxTree tree) => Path.GetDirectoryName(tree.FilePath)!.Split(Path.DirectorySeparatorChar);

    private static bool IsInternal(SyntaxTree tree) => SplitFolders(tree).Contains("Internal");

    private static string FolderOf(SyntaxTree tree, bool belowInternal = false)
    {
        var folders = SplitFolders(tree).TakeWhile(f => belowInternal || f != "Internal");
        return string.Join('/', folders) is { Length: > 0 } folder ? folder : ".";
    }
}
