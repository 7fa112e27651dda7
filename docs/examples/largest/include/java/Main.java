import java.io.PrintStream;
import java.util.Scanner;

public class Main {
    public static void main(String[] arguments) {
        // What the submission prints is no part of the answer.
        PrintStream answer = System.out;
        System.setOut(System.err);

        Scanner input = new Scanner(System.in);
        int[] numbers = new int[input.nextInt()];
        for (int i = 0; i < numbers.length; i++) numbers[i] = input.nextInt();
        answer.println(Solution.largest(numbers));
    }
}
