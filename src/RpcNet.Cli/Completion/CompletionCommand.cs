using System.CommandLine;
using RpcNet.Cli.Commands;

namespace RpcNet.Cli.Completion;

/// <summary><c>rpcnet completion</c>: scripts with which a shell completes commands, options, and the methods of a server.</summary>
internal static class CompletionCommand
{
    // A shell breaks words at ':' and '=', which addresses have. The tool gets the whole line, so that doesn't matter.
    private const string Bash = """
        _rpcnet() {
            local word="${COMP_WORDS[COMP_CWORD]}" found
            COMPREPLY=()
            while IFS= read -r found; do
                [[ $found == "$word"* ]] && COMPREPLY+=("$found")
            done < <(rpcnet "[suggest:${COMP_POINT}]" "${COMP_LINE}" 2>/dev/null)
        }
        complete -o default -F _rpcnet rpcnet
        """;

    private const string Zsh = """
        _rpcnet() {
            local -a found
            found=("${(@f)$(rpcnet "[suggest:${#BUFFER}]" "$BUFFER" 2>/dev/null)}")
            [[ -n "${found[1]}" ]] && compadd -- "${found[@]}" || _files
        }
        compdef _rpcnet rpcnet
        """;

    private const string PowerShell = """
        Register-ArgumentCompleter -Native -CommandName rpcnet -ScriptBlock {
            param($word, $line, $position)
            rpcnet "[suggest:$position]" "$line" 2>$null | Where-Object { $_ -like "$word*" } |
                ForEach-Object { [System.Management.Automation.CompletionResult]::new($_) }
        }
        """;

    public static Command Create()
    {
        var shell = new Argument<string>("SHELL") { Description = "The shell." };
        shell.AcceptOnlyFromAmong("bash", "zsh", "pwsh");
        return new Command(
            "completion",
            """
            Prints a script for a shell. With it, the Tab key completes commands, options, and the methods of the server in the line.

              bash   eval "$(rpcnet completion bash)"                                   in ~/.bashrc
              zsh    eval "$(rpcnet completion zsh)"                                    in ~/.zshrc, after compinit
              pwsh   rpcnet completion pwsh | Out-String | Invoke-Expression            in $PROFILE
            """)
        {
            shell,
        }.Runs((result, output) =>
        {
            output.Verbatim().Write(result.GetValue(shell) switch { "bash" => Bash, "zsh" => Zsh, _ => PowerShell });
            output.Verbatim().Write('\n');
            return ExitCodes.Ok;
        });
    }
}
